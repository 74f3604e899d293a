// Lets nemeses strike in rounds. Those of one round strike together, so that their faults meet; behind it the store is whole again.
import { messageOf, type Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../lab/machine.ts'
import { prepareClocks } from '../lab/real-clock.ts'
import type { RealLab } from '../lab/real-lab.ts'
import { RealOperator } from '../lab/real-operator.ts'
import { waitFor } from '../lab/wait-for.ts'
import type { Effect, Nemesis, RealContext } from '../nemesis/fault.ts'
import type { Arguments } from '../schedule/argument.ts'
import { SEED_MAX, SeededRandom } from '../simulation/seeded-random.ts'
import type { Store } from '../store/store.ts'
import { MachineReservations } from './machine-reservations.ts'
import type { FaultRecord } from './result.ts'
import { NemesisRounds } from './rounds.ts'

const DURATION_RANGE_MS = [2_000, 6_000] as const
/**
 * A fault lasts so much longer than its `for`: a run has time for few, so each should outlast an election. Crashes do not, as a node that is
 * back at once is a case of its own.
 */
const EXTRA_DURATION_MS = 2_000
/** Some faults meet a packet or a sync by chance only, and the last fault of a run may have been there only for a moment. */
const PROOF_MS_MAX = 15_000
/** From the start of a round until a nemesis strikes. */
const DELAY_RANGE_MS = [0, 2_000] as const
/** A nemesis that found no machines for so long, or was refused, leaves the round, and is one of the next. */
const TURN_MS_MAX = 60_000
/** Until a nemesis looks again whether it can have machines. */
const RETRY_MS = 100
/** A node that lost its data gets it back group by group, each after some seconds; on a busy machine that takes minutes. */
const REPLICATION_TIMEOUT_MS = 600_000

export interface FaultOptions {
  readonly lab: RealLab
  readonly store: Store
  readonly nemeses: readonly Nemesis[]
  readonly random: Random
  readonly now: () => number
  /** Resolves with the ms until every key was served. */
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

  /** Strikes for so long, and until each nemesis has struck. Resolves once all faults are healed; rejects if one could not be made. */
  async run(lengthMs: number): Promise<void> {
    const endMs = performance.now() + lengthMs
    if (this.#options.nemeses.length === 0) await sleep(lengthMs)
    try {
      while (performance.now() < endMs) await this.#round()
      // On a slow machine each fault takes long, so that some may have had no turn yet.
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
    const injected = await this.#inject(nemesis, taken)
    if (injected === null) return
    this.#rounds.recordInjection(nemesis)
    await this.#holdAndHeal(nemesis, injected)
    // A node that is still behind counts as hurt: with another one a majority could be missing.
    if (taken.length > 0) await this.#waitForReplication()
    this.#reservations.free(taken)
  }

  /** Resolves with the fault once there are machines for it; null if its turn ends before. */
  async #inject(nemesis: Nemesis, taken: Machine[]): Promise<InjectedFault | null> {
    const latest = performance.now() + TURN_MS_MAX
    while (performance.now() < latest) {
      const context = this.#context(taken)
      const given = nemesis.draw === undefined ? {} : await nemesis.draw(context)
      // The store may feel the fault before `strike` resolves.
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
    progress(`${nemesis.name}: ${what}`)
    let proof: string | null = null
    let problem: string | null = null
    // What clients have seen so far counts, whatever becomes of this fault.
    const recordProblem = (error: unknown): void => void (problem ??= messageOf(error))
    await sleep(this.#remainingMs(nemesis, injected))
    try {
      proof = await waitFor(() => effect.proof(), nemesis.proofMsMax ?? PROOF_MS_MAX)
    } catch (error) {
      recordProblem(error)
    }
    try {
      await effect.heal()
    } catch (error) {
      recordProblem(error)
    }
    this.#open -= 1
    const toMs = now()
    const injections = this.#injected
    const isAlone = (): boolean => this.#open === 0 && this.#injected === injections
    const servedMs = isAlone() ? await untilServed() : null
    // Another fault that began meanwhile may have made it long.
    const recoveryMs = isAlone() ? servedMs : null
    this.records.push({ nemesis: nemesis.name, what, machines, fromMs, toMs, proof, problem, recoveryMs })
    const recovered = recoveryMs === null ? '' : `; recovered after ${recoveryMs.toFixed(0)} ms`
    progress(`${nemesis.name}: healed, ${problem ?? proof ?? 'HAD NO EFFECT'}${recovered}`)
  }

  /** Waits until all copies are complete. Other faults of the round may prevent that as long as they go on. */
  async #waitForReplication(): Promise<void> {
    const { store, lab } = this.#options
    await store.whole?.(lab.machines, REPLICATION_TIMEOUT_MS)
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

  /** Returns for how long a fault that has just struck goes on. */
  #remainingMs({ family, lastsMs = DURATION_RANGE_MS }: Nemesis, { given, fromMs }: InjectedFault): number {
    const forMs = given['for']
    if (typeof forMs !== 'number') return this.#random.between(...lastsMs)
    return Math.max(0, fromMs + forMs + (family === 'crash' ? 0 : EXTRA_DURATION_MS) - this.#options.now())
  }
}
