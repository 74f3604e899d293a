// Client faults that a workload injects itself, because only the workload knows which clients are the best targets. They work the same in
// real and simulated runs. In the simulator they derive from the seed, not from the fault schedule.
import type { ClientHost } from '../lab/client-host.ts'
import type { Effect } from '../nemesis/fault.ts'
import { type ClientFault, nearClientFaults } from '../nemesis/near-clients.ts'
import type { Arguments } from '../nemesis/argument.ts'
import type { Tally, WorkloadContext } from './workload.ts'

const GAP_MS_MEAN = 600
/** Sleeps are split into steps of this length, so that faults heal and timers end soon after `stop`. */
const POLL_MS = 100
const PREFERRED_PROBABILITY = 0.7
/**
 * The minimum client clock rate in real runs. Quorate tolerates a client clock four times slower than a node's, and faults run a node's
 * clock at up to 3x speed, hence 3/4.
 */
const REAL_RATE_MIN = 0.75
/** Every run has these faults, however short it is. */
const REQUIRED_FAULTS = ['client-clock', 'client-pause']

export class HostFaults {
  /** The workload adds the hosts of its clients. */
  readonly hosts: Set<ClientHost> = new Set()
  readonly #context: WorkloadContext
  readonly #preferred: () => readonly ClientHost[]
  /** How many faults took effect, by kind. */
  readonly #counts = new Map<string, number>()
  readonly #active = new Map<Promise<void>, string>()
  #isStopped = false

  /** `preferred` returns the hosts that most faults should hit at this moment. */
  constructor(context: WorkloadContext, preferred: () => readonly ClientHost[]) {
    this.#context = context
    this.#preferred = preferred
  }

  get counts(): Tally {
    return Object.fromEntries(this.#counts)
  }

  /** The required kinds of fault that have not taken effect yet. */
  get missing(): string[] {
    return REQUIRED_FAULTS.filter((kind) => !this.#counts.has(kind))
  }

  /** Injects faults into the hosts until `stop` is called. Resolves when all faults are healed. */
  async run(): Promise<void> {
    const { random } = this.#context
    while (!this.#isStopped) {
      const kinds = new Set(this.#active.values())
      const kind = this.missing.find((name) => !kinds.has(name))
      this.#strike(nearClientFaults.find(({ name }) => name === kind) ?? random.pick(nearClientFaults))
      await this.#sleepUnlessStopped(kind === undefined ? random.exponential(GAP_MS_MEAN) : POLL_MS)
    }
    await Promise.all(this.#active.keys())
  }

  stop(): void {
    this.#isStopped = true
  }

  #strike(fault: ClientFault): void {
    const { random, keepsTime } = this.#context
    const preferred = random.chance(PREFERRED_PROBABILITY) ? this.#preferred() : []
    const living = (preferred.length > 0 ? preferred : [...this.hosts]).filter(({ isKilled }) => !isKilled)
    const context = { hosts: new Set(living), random }
    const drawn = fault.draw(context)
    if (drawn === null) return
    const effect = fault.strike(context, keepsTime ? withRealRate(drawn) : drawn)
    if (effect === null) return
    const healed: Promise<void> = this.#heal(fault.name, effect, Number(drawn['for'])).then(
      () => void this.#active.delete(healed),
    )
    this.#active.set(healed, fault.name)
  }

  async #heal(kind: string, effect: Effect, afterMs: number): Promise<void> {
    await this.#sleepUnlessStopped(afterMs)
    if ((await effect.proof()) !== null) this.#counts.set(kind, (this.#counts.get(kind) ?? 0) + 1)
    await effect.heal()
  }

  async #sleepUnlessStopped(ms: number): Promise<void> {
    for (let leftMs = ms; leftMs > 0 && !this.#isStopped; leftMs -= POLL_MS)
      await this.#context.clock.sleep(Math.min(leftMs, POLL_MS))
  }
}

const withRealRate = (given: Arguments): Arguments =>
  'rate' in given ? { ...given, rate: Math.max(REAL_RATE_MIN, Number(given['rate'])) } : given
