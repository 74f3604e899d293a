// The nemesis injects faults, one or two at a time. It either draws them from the kinds that the seed enables, or follows a given schedule.
// When it is stopped, it heals all faults.
import { limits } from '@quorate/protocol'
import { UNTRACED } from '@quorate/runtime'
import type { Effect, VirtualContext } from '../../shared/nemesis/fault.ts'
import { faultNamed } from '../../shared/nemesis/faults.ts'
import { nearClientFaults } from '../../shared/nemesis/near-clients.ts'
import { preferredFirst } from '../../shared/nemesis/victims.ts'
import { durationOf, familyOf, formatFault, type ScheduledFault } from '../../shared/nemesis/schedule.ts'
import { SeededRandom } from '../../shared/seeded-random.ts'
import type { SimulatedMachine } from '../cluster/simulated-machine.ts'
import type { RunPlan } from './run-plan.ts'
import { EXTENDED_MS } from './swarm.ts'
import { VirtualLab } from '../cluster/virtual-lab.ts'
import { VirtualOperator } from '../cluster/virtual-operator.ts'

/** With more concurrent faults, the cluster would simply make no progress. */
const ACTIVE_MAX = 2

/** Mean time between two attempts to kill a leader at some step of a move. */
const STEP_PAUSE_MS_MEAN = 5_000
/** Mean time between two attempts to kill a node that has partly applied a log entry. */
const PARTS_PAUSE_MS_MEAN = 1_200
/** Rollbacks are rarer than other faults, because each keeps crashes from starting. */
const ROLLBACK_PAUSE_FACTOR = 3
/** Requested faults are exempt from `ACTIVE_MAX`, so they need pauses in which the cluster makes progress. */
const REQUESTED_PAUSE_FACTOR = 2
/** The raise is tried again while the meta group has no leader. */
const RAISE_ATTEMPTS = 10
const RAISE_PAUSE_MS = 100

/**
 * The minimum gap between two clock faults. A leader keeps using a node's last clock reading for an election timeout, even if the node has
 * died. Without the gap, two of three readings could be wrong, and that majority could move the log clock (docs/internals/time.md).
 */
const CLOCK_PAUSE_MS = 2 * limits.electionTimeoutMsMax

const CLIENT_FAULT_KINDS = nearClientFaults.map(({ name }) => name)

/**
 * The time allowed for faults to heal after `stop`. Most heal immediately, but some have steps left or must send requests to the cluster.
 */
const HEALING_BUDGET_MS = 60_000

/** A time at which a fault of this kind may be injected. Its targets are only chosen when that time comes. */
interface Attempt {
  readonly atMs: number
  readonly kind: string
}

/** A fault that is being injected or has not been healed yet. */
interface ActiveFault {
  readonly kind: string
  /** Signals that the fault's duration is over, so that it is healed. */
  end: () => void
}

type Run = Pick<VirtualContext, 'world' | 'cluster' | 'clients'>

export class Nemesis {
  /** Every fault injected so far. Rerunning the seed with this schedule reproduces the run. */
  readonly schedule: ScheduledFault[] = []
  readonly #context: Omit<VirtualContext, 'random' | 'claim'>
  readonly #plan: RunPlan
  readonly #given: readonly ScheduledFault[] | undefined
  readonly #active = new Set<ActiveFault>()
  readonly #counts = new Map<string, number>()
  #stopped = false
  /** The virtual time in ms at which the last clock fault on a node was healed. */
  #clockHealedAt = -Infinity

  /** If `given` is set, exactly those faults are injected instead of faults drawn from the seed. */
  constructor(run: Run, plan: RunPlan, given?: readonly ScheduledFault[]) {
    this.#context = { ...run, lab: new VirtualLab(run.cluster), operator: new VirtualOperator(run.cluster) }
    this.#plan = plan
    this.#given = given
  }

  /** How many faults took effect, by kind. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  /**
   * The number of faults that took effect. Near cache client faults are excluded, so that they cannot mask a run with too few cluster
   * faults.
   */
  get total(): number {
    return [...this.#counts].reduce(
      (sum, [kind, count]) => (CLIENT_FAULT_KINDS.includes(kind) ? sum : sum + count),
      0,
    )
  }

  /** Schedules the faults. Must be called when the load starts. */
  start(): void {
    const { world } = this.#context
    // Schedule all attempts up front and keep them out of the trace. The order of all other events then depends only on the faults that are
    // actually injected.
    const at = (atMs: number, inject: () => Promise<void>): void =>
      void world.process.schedule(atMs, UNTRACED, () => {
        if (!this.#stopped)
          inject().catch((error: unknown) => world.failWith('fault injection failed', error))
      })
    if (this.#given !== undefined) for (const fault of this.#given) at(fault.atMs, () => this.#inject(fault))
    else
      for (const [index, attempt] of this.#attempts().entries())
        at(attempt.atMs, () => this.#attempt(attempt, index + 1))
  }

  /** Stops injecting faults, and resolves once all active faults are healed. */
  async stop(): Promise<void> {
    const { world } = this.#context
    this.#stopped = true
    for (const fault of this.#active) fault.end()
    if (!(await world.until(() => this.#active.size === 0, HEALING_BUDGET_MS)))
      world.fail(`faults not healed in time: ${[...this.#active].map(({ kind }) => kind).join(', ')}`)
  }

  /** Operator and client faults use their own random streams, so that enabling them does not change the other faults. */
  #attempts(): Attempt[] {
    const { faults, faultPauseMsMean, operatorPauseMsMean, slotPauseMsMean, clientFaultPauseMsMean } =
      this.#plan
    const { raiseAtMs } = this.#plan
    const attempts = this.#drawAttempts('nemesis', faults, faultPauseMsMean)
    if (operatorPauseMsMean !== undefined)
      attempts.push(...this.#drawAttempts('operators', ['plan'], operatorPauseMsMean))
    if (slotPauseMsMean !== undefined)
      attempts.push(
        ...this.#drawAttempts('slots', ['slots'], slotPauseMsMean),
        ...this.#drawAttempts('steps', ['crash-at-step'], STEP_PAUSE_MS_MEAN),
      )
    if (clientFaultPauseMsMean !== undefined)
      attempts.push(...this.#drawAttempts('clients', CLIENT_FAULT_KINDS, clientFaultPauseMsMean))
    if (this.#plan.largeProgramShare !== undefined)
      attempts.push(...this.#drawAttempts('parts', ['crash-during-apply'], PARTS_PAUSE_MS_MEAN))
    if (raiseAtMs !== undefined)
      attempts.push(
        ...this.#drawAttempts('rollbacks', ['rollback'], ROLLBACK_PAUSE_FACTOR * faultPauseMsMean),
        ...Array.from({ length: RAISE_ATTEMPTS }, (_, at) => ({
          atMs: raiseAtMs + at * RAISE_PAUSE_MS,
          kind: 'raise-level',
        })),
      )
    for (const kind of this.#plan.requestedFaults ?? [])
      attempts.push(
        ...this.#drawAttempts(`requested/${kind}`, [kind], REQUESTED_PAUSE_FACTOR * faultPauseMsMean),
      )
    // An attempt's position selects its random stream, so those that only an extended run reaches come last.
    const isExtra = ({ atMs }: Attempt): number => Number(atMs >= this.#plan.durationMs)
    return attempts.toSorted((one, other) => isExtra(one) - isExtra(other))
  }

  #drawAttempts(stream: string, kinds: readonly string[], pauseMsMean: number): Attempt[] {
    const random = new SeededRandom(this.#context.world.seed, stream)
    const attempts: Attempt[] = []
    for (let atMs = 0; ;) {
      atMs += Math.round(random.exponential(pauseMsMean))
      if (atMs >= Math.max(this.#plan.durationMs, EXTENDED_MS)) return attempts
      attempts.push({ atMs, kind: random.pick(kinds) })
    }
  }

  async #attempt({ atMs, kind }: Attempt, number: number): Promise<void> {
    const { requestedFaults = [] } = this.#plan
    const isLimited = (one: string): boolean => !isBackgroundFault(one) && !requestedFaults.includes(one)
    const faults = [...this.#active].filter((other) => isLimited(other.kind))
    if (isLimited(kind) && faults.length >= ACTIVE_MAX) return
    // Two faults of one family would undo each other.
    if ([...this.#active].some((other) => familyOf(other.kind) === familyOf(kind))) return
    if (familyOf(kind) === 'clock' && this.#context.world.time.nowMs < this.#clockHealedAt + CLOCK_PAUSE_MS)
      return
    const fault = faultNamed(kind)
    const given = fault.draw === undefined ? {} : await fault.draw(this.#contextOf(`fault/${number}`))
    if (given !== null) await this.#inject({ atMs, kind, arguments: given })
  }

  async #inject(fault: ScheduledFault): Promise<void> {
    const { world } = this.#context
    const { atMs, kind } = fault
    const text = formatFault(fault)
    world.note('world', `fault ${text}`)
    this.schedule.push(fault)
    const active = { kind, end: (): void => {} }
    const over = new Promise<void>((resolve) => (active.end = resolve))
    world.process.schedule(durationOf(fault), 'heal', active.end)
    this.#active.add(active)
    try {
      // The random stream is derived from the fault's time in the schedule, so that replaying the schedule reproduces the run.
      const effect = await faultNamed(kind).strike(this.#contextOf(`strike/${atMs}`), fault.arguments)
      if (effect === null) return world.note('world', `no target for fault: ${text}`)
      await over
      await this.#heal(kind, text, effect)
    } finally {
      this.#active.delete(active)
    }
  }

  async #heal(kind: string, text: string, effect: Effect): Promise<void> {
    const isProved = (await effect.proof()) !== null
    await effect.heal()
    if (familyOf(kind) === 'clock') this.#clockHealedAt = this.#context.world.time.nowMs
    this.#context.world.note('world', `healed ${text}${isProved ? '' : ' (no effect)'}`)
    if (isProved) this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1)
  }

  /** Returns the context for a fault, with its own random stream. */
  #contextOf(stream: string): VirtualContext {
    const { world, cluster } = this.#context
    const random = new SeededRandom(world.seed, stream)
    const claim = (count: number, preferred?: string | null): SimulatedMachine[] | null => {
      const running = cluster.machines.filter((machine) => machine.running)
      // A request for all machines returns all that are running.
      if (count === cluster.machines.length) return running.length > 0 ? running : null
      return running.length < count
        ? null
        : preferredFirst(preferred, random.shuffle(running)).slice(0, count)
    }
    return { ...this.#context, random, claim }
  }
}

/** Operator actions and near cache client faults do not stall the cluster, so they are exempt from the limit on concurrent faults. */
const isBackgroundFault = (kind: string): boolean =>
  kind === 'plan' || kind === 'slots' || kind === 'raise-level' || CLIENT_FAULT_KINDS.includes(kind)
