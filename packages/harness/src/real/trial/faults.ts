// Runs nemeses in rounds. The nemeses of a round run concurrently, so that their faults overlap. A round ends when the store is fully
// replicated again.
import { messageOf, type Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../../shared/lab/machine.ts'
import { prepareClocks } from '../lab/real-clock.ts'
import type { RealLab } from '../lab/real-lab.ts'
import { RealOperator } from '../../shared/nemesis/real-operator.ts'
import { waitFor } from '../../shared/lab/wait-for.ts'
import type { Effect, Nemesis, RealContext } from '../../shared/nemesis/fault.ts'
import type { Arguments } from '../../shared/nemesis/argument.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import { SEED_MAX, SeededRandom } from '../../shared/seeded-random.ts'
import type { Store } from '../../shared/store/store.ts'
import { MachineReservations } from './machine-reservations.ts'
import type { FaultRecord } from '../../shared/history/run-events.ts'
import { NemesisRounds } from './rounds.ts'

const DURATION_RANGE_MS = [2_000, 6_000] as const
/**
 * Added to a fault's `for` duration. A run has time for only a few faults, so each should outlast an election. Crashes are not extended,
 * because an immediate restart is a test case in itself.
 */
const EXTRA_DURATION_MS = 2_000
/**
 * How long to wait for proof that a fault had an effect. Some faults hit a packet or a sync only by chance, and the last fault of a run may
 * have been active only briefly.
 */
const PROOF_MS_MAX = 15_000
/** The delay from the start of a round until a nemesis injects its fault. */
const DELAY_RANGE_MS = [0, 2_000] as const
/** If a nemesis cannot inject its fault within this time, for example because no machines are free, it waits for the next round. */
const TURN_MS_MAX = 60_000
/** The pause before a nemesis tries again to reserve machines. */
const RETRY_MS = 100
/** A node that lost its data recovers it one group at a time, taking a few seconds for each. On a busy machine this adds up to minutes. */
const REPLICATION_TIMEOUT_MS = 600_000

export interface FaultOptions {
  readonly lab: RealLab
  readonly store: Store
  readonly nemeses: readonly Nemesis[]
  readonly random: Random
  readonly now: () => number
  /** Resolves with the time in ms that it took until every key was served. */
  readonly untilServed: () => Promise<number>
  readonly progress: (text: string) => void
}

interface InjectedFault {
  readonly effect: Effect
  readonly given: Arguments
  readonly fromMs: number
}

export class TrialFaultRunner {
  readonly records: FaultRecord[] = []
  readonly #options: FaultOptions
  readonly #random: SeededRandom
  readonly #operator: RealOperator
  readonly #reservations: MachineReservations
  readonly #rounds: NemesisRounds
  #open = 0
  #injected = 0

  constructor(options: FaultOptions) {
    this.#options = options
    this.#random = new SeededRandom(Math.floor(options.random.next() * SEED_MAX), 'faults')
    this.#operator = new RealOperator(options.store, options.lab.machines)
    this.#reservations = new MachineReservations(options.lab.machines, this.#random)
    this.#rounds = new NemesisRounds(options.nemeses, options.random)
  }

  /** Called before the nodes start. */
  prepare(): void {
    const { lab, nemeses } = this.#options
    if (nemeses.some(({ abilities }) => abilities?.includes('clocks'))) prepareClocks(lab.machines)
    for (const nemesis of nemeses) nemesis.prepare?.(this.#context([]))
  }

  /**
   * Injects faults for at least `lengthMs`, and until every nemesis has run. Resolves once all faults are healed. Rejects if an injection
   * fails.
   */
  async run(lengthMs: number): Promise<void> {
    const endMs = performance.now() + lengthMs
    if (this.#options.nemeses.length === 0) await sleep(lengthMs)
    try {
      while (performance.now() < endMs) await this.#round()
      // Faults take longer on a slow machine, so some nemeses may not have run yet.
      for (let more = 2 * this.#rounds.missing; more > 0 && this.#rounds.missing > 0; more -= 1)
        await this.#round()
    } finally {
      await this.#operator.close()
    }
  }

  async #round(): Promise<void> {
    await Promise.all(this.#rounds.draw().map((nemesis) => this.#injectOnce(nemesis)))
    await this.#waitForReplication()
  }

  async #injectOnce(nemesis: Nemesis): Promise<void> {
    await sleep(this.#random.between(...DELAY_RANGE_MS))
    const taken: Machine[] = []
    const injected = await waitingUntil(`${nemesis.name} can strike`, this.#inject(nemesis, taken))
    if (injected === null) return
    this.#rounds.recordInjection(nemesis)
    await this.#holdAndHeal(nemesis, injected)
    // Keep the machines reserved until they have caught up. Otherwise the next fault could hit a second node while the first still lags,
    // and leave no working majority.
    if (taken.length > 0) await this.#waitForReplication()
    this.#reservations.free(taken)
  }

  /** Injects the fault as soon as machines are available. Resolves with null if that does not succeed within `TURN_MS_MAX`. */
  async #inject(nemesis: Nemesis, taken: Machine[]): Promise<InjectedFault | null> {
    const latest = performance.now() + TURN_MS_MAX
    while (performance.now() < latest) {
      const context = this.#context(taken)
      const given = nemesis.draw === undefined ? {} : await nemesis.draw(context)
      // Take the start time first, because the fault may affect the store before `strike` resolves.
      const fromMs = this.#options.now()
      const effect = given === null ? null : await nemesis.strike(context, given)
      if (given !== null && effect !== null) return { effect, given, fromMs }
      this.#reservations.free(taken.splice(0))
      await sleep(RETRY_MS)
    }
    return null
  }

  async #holdAndHeal(nemesis: Nemesis, injected: InjectedFault): Promise<void> {
    const { now, untilServed, progress } = this.#options
    const { effect, fromMs } = injected
    const { what = nemesis.name, machines = [] } = effect
    this.#open += 1
    this.#injected += 1
    progress(`${timestamp(fromMs)} ${nemesis.name}: ${what}`)
    let proof: string | null = null
    let problem: string | null = null
    // Record errors instead of throwing, so that the clients' history is still checked if this fault goes wrong.
    const recordProblem = (error: unknown): void => void (problem ??= messageOf(error))
    await sleep(this.#remainingMs(nemesis, injected))
    try {
      const proving = waitFor(() => effect.proof(), nemesis.proofMsMax ?? PROOF_MS_MAX)
      proof = await waitingUntil(`${nemesis.name} shows an effect`, proving)
    } catch (error) {
      recordProblem(error)
    }
    try {
      await waitingUntil(`${nemesis.name} is healed`, effect.heal())
    } catch (error) {
      recordProblem(error)
    }
    this.#open -= 1
    const toMs = now()
    const injections = this.#injected
    const isAlone = (): boolean => this.#open === 0 && this.#injected === injections
    const servedMs = isAlone() ? await untilServed() : null
    // Discard the recovery time if another fault began meanwhile, because that fault may have prolonged it.
    const recoveryMs = isAlone() ? servedMs : null
    this.records.push({ nemesis: nemesis.name, what, machines, fromMs, toMs, proof, problem, recoveryMs })
    const recovered = recoveryMs === null ? '' : `; recovered after ${recoveryMs.toFixed(0)} ms`
    progress(
      `${timestamp(now())} ${nemesis.name}: healed, ${problem ?? proof ?? 'HAD NO EFFECT'}${recovered}`,
    )
  }

  /** Waits until the store is fully replicated. Other faults of the round may block this until they are healed. */
  async #waitForReplication(): Promise<void> {
    const { store, lab } = this.#options
    await waitingUntil(
      'every group has all its replicas',
      store.whole?.(lab.machines, REPLICATION_TIMEOUT_MS),
    )
  }

  #context(taken: Machine[]): RealContext {
    const { lab, store } = this.#options
    return {
      lab,
      store,
      operator: this.#operator,
      random: this.#random,
      claim: (count, preferred) => {
        const machines = this.#reservations.take(count, preferred)
        if (machines !== null) taken.push(...machines)
        return machines
      },
      whole: () => this.#waitForReplication(),
    }
  }

  /** Returns how much longer a newly injected fault should last. */
  #remainingMs({ family, lastsMs = DURATION_RANGE_MS }: Nemesis, { given, fromMs }: InjectedFault): number {
    const forMs = given['for']
    if (typeof forMs !== 'number') return this.#random.between(...lastsMs)
    return Math.max(0, fromMs + forMs + (family === 'crash' ? 0 : EXTRA_DURATION_MS) - this.#options.now())
  }
}

const timestamp = (ms: number): string => `[${(ms / 1_000).toFixed(0).padStart(2)} s]`
