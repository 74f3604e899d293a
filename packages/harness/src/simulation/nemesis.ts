// The nemesis injects faults, one or two at a time, of the kinds that the seed enables, or exactly those of a schedule. When it
// is told to stop, it heals everything.
import { limits } from '@quorate/protocol'
import { UNTRACED } from '@quorate/runtime'
import type { Effect, VirtualContext } from '../nemesis/fault.ts'
import { faultNamed } from '../nemesis/faults.ts'
import { nearClientFaults } from '../nemesis/near-clients.ts'
import { preferredFirst } from '../nemesis/victims.ts'
import { durationOf, familyOf, formatFault, type ScheduledFault } from '../schedule/schedule.ts'
import { SeededRandom } from './seeded-random.ts'
import type { SimulatedMachine } from './simulated-machine.ts'
import type { RunPlan } from './swarm.ts'
import { VirtualLab } from './virtual-lab.ts'
import { VirtualOperator } from './virtual-operator.ts'

/** With more faults at once the cluster would only stand still. */
const ACTIVE_MAX = 2

/** Mean time between two attempts to kill a leader at some step of a move. */
const STEP_PAUSE_MS_MEAN = 5_000

/**
 * Pause between two faults of clocks. A leader counts a node's last reading for an election timeout, even if the node has died meanwhile. A
 * second wrong clock within that time would make a majority of three, which may move the log clock (docs/internals/time.md).
 */
const CLOCK_PAUSE_MS = 2 * limits.electionTimeoutMsMax

const CLIENT_FAULT_KINDS = nearClientFaults.map(({ name }) => name)

/** Faults that are told to end have healed within this time. Most do at once; some have steps left, or have to ask the cluster. */
const HEALING_BUDGET_MS = 60_000

/** A moment at which a fault of this kind may be injected. Whom it hits is drawn at that moment. */
interface Attempt {
  readonly atMs: number
  readonly kind: string
}

/** A fault from the beginning of its strike until it is healed. */
interface ActiveFault {
  readonly kind: string
  /** Says that its time is over. */
  end: () => void
}

type Run = Pick<VirtualContext, 'world' | 'cluster' | 'clients'>

export class Nemesis {
  /** Every fault that came up. Another run of the seed that is given this schedule is the same. */
  readonly schedule: ScheduledFault[] = []
  readonly #context: Omit<VirtualContext, 'random' | 'claim'>
  readonly #plan: RunPlan
  readonly #given: readonly ScheduledFault[] | undefined
  readonly #active = new Set<ActiveFault>()
  readonly #counts = new Map<string, number>()
  #stopped = false
  /** When the last fault of a node's clock was healed, virtual ms. */
  #clockHealedAt = -Infinity

  /** `given`: these faults replace those that the seed draws. */
  constructor(run: Run, plan: RunPlan, given?: readonly ScheduledFault[]) {
    this.#context = { ...run, lab: new VirtualLab(run.cluster), operator: new VirtualOperator(run.cluster) }
    this.#plan = plan
    this.#given = given
  }

  /** How many faults took effect, by kind. */
  get counts(): ReadonlyMap<string, number> {
    return this.#counts
  }

  /** Without the faults of near clients, which must not make up for a cluster that nothing has hurt. */
  get total(): number {
    return [...this.#counts].reduce(
      (sum, [kind, count]) => (CLIENT_FAULT_KINDS.includes(kind) ? sum : sum + count),
      0,
    )
  }

  /** Schedules the faults. To be called when the load begins. */
  start(): void {
    const { world } = this.#context
    // All are scheduled at once, and the trace does not show those that come to nothing. So the order of everything else depends
    // on the faults alone.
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

  /** Injects no more faults, and resolves once those that are active are undone. */
  async stop(): Promise<void> {
    const { world } = this.#context
    this.#stopped = true
    for (const fault of this.#active) fault.end()
    if (!(await world.until(() => this.#active.size === 0, HEALING_BUDGET_MS)))
      world.fail(`faults not healed in time: ${[...this.#active].map(({ kind }) => kind).join(', ')}`)
  }

  /** Operators and clients have streams of chance of their own, so that all other faults are the same with and without them. */
  #attempts(): Attempt[] {
    const { faults, faultPauseMsMean, operatorPauseMsMean, slotPauseMsMean, clientFaultPauseMsMean } =
      this.#plan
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
    return attempts
  }

  #drawAttempts(stream: string, kinds: readonly string[], pauseMsMean: number): Attempt[] {
    const random = new SeededRandom(this.#context.world.seed, stream)
    const attempts: Attempt[] = []
    for (let atMs = 0; ;) {
      atMs += Math.round(random.exponential(pauseMsMean))
      if (atMs >= this.#plan.durationMs) return attempts
      attempts.push({ atMs, kind: random.pick(kinds) })
    }
  }

  async #attempt({ atMs, kind }: Attempt, number: number): Promise<void> {
    const faults = [...this.#active].filter((other) => !isBackgroundFault(other.kind))
    if (!isBackgroundFault(kind) && faults.length >= ACTIVE_MAX) return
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
      // The chance of a strike depends on its line alone, so that the run is the same under its own schedule.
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

  /** Returns what a fault has, with a stream of chance of its own. */
  #contextOf(stream: string): VirtualContext {
    const { world, cluster } = this.#context
    const random = new SeededRandom(world.seed, stream)
    const claim = (count: number, preferred?: string | null): SimulatedMachine[] | null => {
      const running = cluster.machines.filter((machine) => machine.running)
      // "All" are all that run.
      if (count === cluster.machines.length) return running.length > 0 ? running : null
      return running.length < count
        ? null
        : preferredFirst(preferred, random.shuffle(running)).slice(0, count)
    }
    return { ...this.#context, random, claim }
  }
}

/** Operators and the faults of near clients come beside all other faults: they do not stop the cluster. */
const isBackgroundFault = (kind: string): boolean =>
  kind === 'plan' || kind === 'slots' || CLIENT_FAULT_KINDS.includes(kind)
