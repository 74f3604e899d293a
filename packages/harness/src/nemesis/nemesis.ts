// A nemesis makes one kind of fault, again and again. Each fault has to prove that it bit.
import type { Random } from '@quorate/runtime'
import type { RealLab } from '../lab/real-lab.ts'
import type { Machine } from '../lab/machine.ts'
import type { Feature, Store } from '../store/store.ts'

/** What a nemesis works on. */
export interface RealContext {
  readonly lab: RealLab
  readonly store: Store
  readonly random: Random
  /**
   * Takes so many machines, at random, whose processes and disks no other fault has at the moment. Returns null if there are too few; a
   * nemesis then returns null, too, and is asked again later. They are free again after `heal`.
   */
  readonly claim: (count: number) => readonly Machine[] | null
  /** Resolves once the store says that all copies are complete. Call it after a fault that destroys data, before the next one may. */
  readonly whole: () => Promise<void>
}

export interface Fault {
  /** One sentence for the page: "n1 stands still". */
  readonly what: string
  readonly machines: readonly string[]
  /** Returns the effect that only this fault can have had, with its figure; null if there was none, which fails the run. */
  readonly proof: () => Promise<string | null>
  readonly heal: () => Promise<void>
}

export interface Nemesis {
  readonly name: string
  readonly about: string
  /** What the store has to offer; default nothing. */
  readonly needs?: readonly Feature[]
  /** The least number of machines; a run has as many unless somebody says otherwise. */
  readonly nodesMin?: number
  /** A majority goes on undisturbed. So a client that repeats what it can leaves no outcome unknown. */
  readonly sparesMajority?: true
  /** What it does to a disk stays. Until all copies are complete again no other such fault may strike: a group has three copies. */
  readonly destroysData?: true
  /** How long a fault lasts, ms; drawn between the two. Default 2,000 to 6,000. */
  readonly lastsMs?: readonly [number, number]
  /** Debian packages that it needs, with a program of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
  /** Each machine needs a file system of its own. Others run on folders, which are faster. */
  readonly needsImages?: true
  /** Returns why this lab cannot have the fault; null if it can. */
  obstacle?(lab: RealLab): string | null
  /** Called before the first start of the nodes. */
  prepare?(context: RealContext): void
  /** Makes the fault, and resolves once it is there. */
  strike(context: RealContext): Promise<Fault | null>
}
