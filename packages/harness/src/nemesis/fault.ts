// The one form of a fault, for real processes and for the simulator (docs/contributing/harness.md, "A fault for both worlds").
import type { Ability } from '../lab/abilities.ts'
import type { ClientHost } from '../lab/client-host.ts'
import type { Lab, Operator } from '../lab/lab.ts'
import type { Machine } from '../lab/machine.ts'
import type { FaultHandle } from '../lab/network.ts'
import type { RealLab } from '../lab/real-lab.ts'
import type { RealOperator } from '../lab/real-operator.ts'
import type { Arguments, ArgumentTypes } from '../schedule/argument.ts'
import type { SeededRandom } from '../simulation/seeded-random.ts'
import type { SimulatedCluster } from '../simulation/simulated-cluster.ts'
import type { World } from '../simulation/world.ts'
import type { Feature, Store } from '../store/store.ts'

/** What a fault has in either lab. */
export interface FaultContext {
  readonly lab: Lab
  readonly operator: Operator
  /** For `draw` alone: with the same arguments, `strike` has to make the same fault. */
  readonly random: SeededRandom
  /**
   * Takes so many machines at random, `preferred` first if it is to be had. Returns null if there are too few. The virtual lab gives nodes
   * that run. The real one gives those whose processes and disks no other fault has until it is healed, and only a minority or all.
   */
  readonly claim: (count: number, preferred?: string | null) => Lab['machines'] | null
}

/** What a fault has on real processes. */
export interface RealContext extends FaultContext {
  readonly lab: RealLab
  readonly operator: RealOperator
  readonly store: Store
  readonly claim: (count: number, preferred?: string | null) => readonly Machine[] | null
  /** Resolves once the store says that all copies are complete. */
  readonly whole: () => Promise<void>
}

/** What a fault has in the simulator. */
export interface VirtualContext extends FaultContext {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly clients: CrashableClients
}

/** The simulated clients, as far as a fault needs them. */
export interface CrashableClients {
  /** The hosts of the clients that have a near cache; none in a run without near caches. */
  readonly hosts: ReadonlySet<ClientHost>
  pickVictim(random: SeededRandom): string | null
  crash(name: string): { readonly hadWork: boolean } | null
  startOne(): void
}

/** A fault that has struck. */
export interface Effect {
  /** One sentence for the page of a real run: "n1 stands still". */
  readonly what?: string
  readonly machines?: readonly string[]
  /**
   * Returns an effect that only this fault can have had, with its figure; null if there is none yet. The simulator asks once, and counts the
   * fault if there is one. A real run has few faults and needs each: it asks until `proofMsMax` have passed, and fails without one.
   */
  proof(): string | null | Promise<string | null>
  /** Called once, after `proof`, also if the fault has healed by itself. */
  heal(): void | Promise<void>
}

export interface Fault<Args = Arguments, Context extends FaultContext = FaultContext> {
  /** The kind in a schedule. */
  readonly name: string
  readonly about: string
  /** What the lab has to be able to do; default nothing. */
  readonly abilities?: readonly Ability[]
  /** Faults of one family would undo each other, so that a schedule has one at a time. Default: the name. */
  readonly family?: 'crash' | 'partition' | 'clock'
  /** The type of each argument, as a schedule writes it. `for` is the time from the strike until the fault is healed, ms. */
  readonly arguments?: ArgumentTypes<Args>
  /** Draws whom the fault hits and how. Returns null if there is nobody to hit at this moment. */
  draw?(context: Context): NoInfer<Args> | null | Promise<NoInfer<Args> | null>
  /** Makes the fault, and resolves once it is there; with null if those whom it should hit are not in the state that it needs. */
  strike(context: Context, args: NoInfer<Args>): Effect | null | Promise<Effect | null>

  /** In the simulator: a seed draws the fault only if a flag asks for it, or never. A schedule can always name it. */
  readonly isOnRequest?: true

  // The rest is about runs on real processes.
  /** The name under which `--nemesis` draws this fault, by chance among all that give the same. Default: the name. */
  readonly nemesis?: string
  /** It comes every second time that its nemesis strikes, from the first on. */
  readonly isEverySecond?: true
  /** What the store has to offer; default nothing. */
  readonly needs?: readonly Feature[]
  /** The least number of machines; a run has as many unless somebody says otherwise. */
  readonly nodesMin?: number
  /** A majority goes on undisturbed. So a client that repeats what it can leaves no outcome unknown. */
  readonly sparesMajority?: true
  /** What it does to a disk stays. Until all copies are complete again no other such fault may strike: a group has three copies. */
  readonly destroysData?: true
  /** Default 15,000. */
  readonly proofMsMax?: number
  /** How long a fault without the argument `for` lasts, ms; drawn between the two. Default 2,000 to 6,000. */
  readonly lastsMs?: readonly [number, number]
  /** Debian packages that it needs beyond those of its abilities, with a program of each by which it is found. */
  readonly packages?: Readonly<Record<string, string>>
  /** Called before the first start of the nodes. */
  prepare?(context: RealContext): void
}

/** What `--nemesis` names: a fault on real processes, or several of which one is drawn each time. */
export type Nemesis = Fault<Arguments, RealContext>

/** Describes a fault for both labs. The types of `arguments` become those of `draw` and `strike`. */
export function fault<Args extends Arguments>(description: Fault<Args>): Fault {
  return description
}

/** Describes a fault that needs more than `Lab` has, and so the simulator. */
export function virtualFault<Args extends Arguments>(description: Fault<Args, VirtualContext>): Fault {
  return { ...description, abilities: ['simulation'] }
}

/** Returns why the lab cannot have the fault; null if it can. */
export function unsupportedReasonOf({ abilities = [] }: Fault, lab: Pick<Lab, 'lacks'>): string | null {
  return abilities.map((ability) => lab.lacks(ability)).find((reason) => reason !== null) ?? null
}

/** Returns the effect of what the lab has impaired, which is proved once each part was met. Null if nothing was impaired. */
export function effectOf(
  what: string,
  machines: readonly string[],
  ...impaired: (FaultHandle | null)[]
): Effect | null {
  const handles = impaired.filter((handle) => handle !== null)
  if (handles.length === 0) return null
  return {
    what,
    machines,
    proof: async () => {
      const evidence = await Promise.all(handles.map(async (handle) => handle.evidence()))
      return evidence.includes(null) ? null : evidence.join('; ')
    },
    heal: async () => void (await Promise.all(handles.map(async (handle) => handle.end()))),
  }
}
