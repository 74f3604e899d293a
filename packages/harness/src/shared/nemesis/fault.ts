// The common interface of all faults, for real processes and for the simulator (packages/harness/README.md, "A fault for both worlds").
import type { Ability } from '../lab/abilities.ts'
import type { ClientHost } from '../lab/client-host.ts'
import type { Lab, Operator } from '../lab/lab.ts'
import type { Machine } from '../lab/machine.ts'
import type { FaultHandle } from '../lab/network.ts'
import type { RealLab } from '../../real/lab/real-lab.ts'
import type { RealOperator } from './real-operator.ts'
import type { Arguments, ArgumentTypes } from './argument.ts'
import type { SeededRandom } from '../seeded-random.ts'
import type { SimulatedCluster } from '../../simulator/cluster/simulated-cluster.ts'
import type { World } from '../../simulator/cluster/world.ts'
import type { Feature, Store } from '../store/store.ts'

/** The context available to a fault in both the real and the virtual lab. */
export interface FaultContext {
  readonly lab: Lab
  readonly operator: Operator
  /** Only `draw` may use randomness, because `strike` must inject the same fault whenever it gets the same arguments. */
  readonly random: SeededRandom
  /**
   * Reserves `count` random machines, starting with `preferred` if it is available. Returns null if there are too few. The virtual lab
   * picks running nodes. The real lab picks machines that no active fault has reserved, and only grants a minority or all of them.
   */
  readonly claim: (count: number, preferred?: string | null) => Lab['machines'] | null
}

/** The context available to a fault on real processes. */
export interface RealContext extends FaultContext {
  readonly lab: RealLab
  readonly operator: RealOperator
  readonly store: Store
  readonly claim: (count: number, preferred?: string | null) => readonly Machine[] | null
  /** Resolves once the store reports that all its replicas are complete. */
  readonly whole: () => Promise<void>
}

/** The context available to a fault in the simulator. */
export interface VirtualContext extends FaultContext {
  readonly world: World
  readonly cluster: SimulatedCluster
  readonly clients: CrashableClients
}

/** The view of the simulated clients that faults need. */
export interface CrashableClients {
  /** The hosts of the clients that have a near cache; none in a run without near caches. */
  readonly hosts: ReadonlySet<ClientHost>
  pickVictim(random: SeededRandom): string | null
  crash(name: string): { readonly hadWork: boolean } | null
  startOne(): void
}

/** A fault that has been injected. */
export interface Effect {
  /** A one-sentence description for the report of a real run, such as "n1 is down". */
  readonly what?: string
  readonly machines?: readonly string[]
  /**
   * Returns measured evidence that this particular fault had an effect, or null if there is none yet.
   *
   * - The simulator calls this once, and only counts faults with evidence.
   * - A real run has few faults and needs each to work, so it polls for up to `proofMsMax` and fails without evidence.
   */
  proof(): string | null | Promise<string | null>
  /** Ends the fault. Called once, after `proof`, even if the fault has already healed by itself. */
  heal(): void | Promise<void>
}

export interface Fault<Args = Arguments, Context extends FaultContext = FaultContext> {
  /** The name that identifies this kind of fault in a schedule. */
  readonly name: string
  readonly about: string
  /** The abilities that the lab must have. Default: none. */
  readonly abilities?: readonly Ability[]
  /** Faults of the same family would undo each other, so a schedule activates only one of them at a time. Default: the fault's name. */
  readonly family?: 'crash' | 'partition' | 'clock'
  /** The type of each argument, which defines its format in a schedule. The argument `for` is the time from injection to healing, in ms. */
  readonly arguments?: ArgumentTypes<Args>
  /** Randomly chooses the fault's targets and parameters. Returns null if there is currently no suitable target. */
  draw?(context: Context): NoInfer<Args> | null | Promise<NoInfer<Args> | null>
  /** Injects the fault, and resolves once it is active. Resolves with null if the targets are not in the required state. */
  strike(context: Context, args: NoInfer<Args>): Effect | null | Promise<Effect | null>

  /** Excludes the fault from the simulator's random selection, unless a flag enables it. An explicit schedule can always use it. */
  readonly isOnRequest?: true

  // The remaining fields only apply to runs on real processes.
  /**
   * The `--nemesis` name that selects this fault. If several faults have the same name, one is picked at random. Default: the fault's name.
   */
  readonly nemesis?: string
  /** If set, the nemesis picks this fault for every second injection, starting with the first. */
  readonly isEverySecond?: true
  /** The features that the store must have. Default: none. */
  readonly needs?: readonly Feature[]
  /** The minimum number of machines. A run uses at least this many by default. */
  readonly nodesMin?: number
  /** Set if the fault does not affect a majority of the nodes, so a client that retries should end up with no unknown outcomes. */
  readonly sparesMajority?: true
  /**
   * Set if the fault permanently destroys data. A group has only three replicas, so the next such fault must wait until all replicas have
   * recovered.
   */
  readonly destroysData?: true
  /** How long to wait for `proof` to return evidence, in ms. Default: 15,000. */
  readonly proofMsMax?: number
  /** The range from which the duration is drawn if the fault has no `for` argument, in ms. Default: 2,000 to 6,000. */
  readonly lastsMs?: readonly [number, number]
  /**
   * The Debian packages that the fault needs, beyond those implied by `abilities`. Each is paired with a program whose presence shows that
   * the package is installed.
   */
  readonly packages?: Readonly<Record<string, string>>
  /** Called before the first start of the nodes. */
  prepare?(context: RealContext): void
}

/** The unit that `--nemesis` selects: either one fault on real processes, or a set of faults from which each injection picks one. */
export type Nemesis = Fault<Arguments, RealContext>

/** Defines a fault that works in both labs. The argument types of `draw` and `strike` are inferred from `arguments`. */
export function fault<Args extends Arguments>(description: Fault<Args>): Fault {
  return description
}

/** Defines a fault that only works in the simulator, because it needs more than the `Lab` interface. */
export function virtualFault<Args extends Arguments>(description: Fault<Args, VirtualContext>): Fault {
  return { ...description, abilities: ['simulation'] }
}

/** Returns the reason why the lab does not support the fault, or null if it does. */
export function unsupportedReasonOf({ abilities = [] }: Fault, lab: Pick<Lab, 'lacks'>): string | null {
  return abilities.map((ability) => lab.lacks(ability)).find((reason) => reason !== null) ?? null
}

/** Combines fault handles into one `Effect`, which is proved once every handle has evidence. Returns null if all handles are null. */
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
