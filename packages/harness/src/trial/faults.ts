// Lets nemeses strike in rounds. Those of one round strike together, so that their faults meet; behind it the store is whole again.
import { messageOf, type Random } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import type { RealLab } from '../lab/real-lab.ts'
import type { Machine } from '../lab/machine.ts'
import type { Fault, RealContext, Nemesis } from '../nemesis/nemesis.ts'
import type { Store } from '../store/store.ts'
import { Claims } from './claims.ts'
import type { FaultRecord } from './result.ts'
import { Rounds } from './rounds.ts'

const LASTS_MS = [2_000, 6_000] as const
/** From the start of a round until a nemesis strikes. */
const WAITS_MS = [0, 2_000] as const
/** A nemesis that found no machines for so long, or was refused, leaves the round, and is one of the next. */
const TURN_MS_MAX = 60_000
/** Until a nemesis looks again whether it can have machines. */
const RETRY_MS = 100
/** A node that lost its data gets it back group by group, each after some seconds; on a busy machine that takes minutes. */
const WHOLE_TIMEOUT_MS = 600_000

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

interface Struck {
  readonly fault: Fault
  readonly fromMs: number
}

export class Faults {
  readonly records: FaultRecord[] = []
  readonly #options: FaultOptions
  readonly #claims: Claims
  readonly #rounds: Rounds
  #open = 0
  #struck = 0

  constructor(options: FaultOptions) {
    this.#options = options
    this.#claims = new Claims(options.lab.machines, options.random)
    this.#rounds = new Rounds(options.nemeses, options.random)
  }

  /** Called before the nodes start. */
  prepare(): void {
    for (const nemesis of this.#options.nemeses) nemesis.prepare?.(this.#context([]))
  }

  /** Strikes for so long, and until each nemesis has struck. Resolves once all faults are healed; rejects if one could not be made. */
  async run(lengthMs: number): Promise<void> {
    const endMs = performance.now() + lengthMs
    if (this.#options.nemeses.length === 0) await sleep(lengthMs)
    while (performance.now() < endMs) await this.#round()
    // On a slow machine each fault takes long, so that some may have had no turn yet.
    for (let more = 2 * this.#rounds.missing; more > 0 && this.#rounds.missing > 0; more -= 1)
      await this.#round()
  }

  async #round(): Promise<void> {
    await Promise.all(this.#rounds.draw().map((nemesis) => this.#strikeOnce(nemesis)))
    await this.#whole()
  }

  async #strikeOnce(nemesis: Nemesis): Promise<void> {
    await this.#pause(WAITS_MS)
    const taken: Machine[] = []
    const struck = await this.#strike(nemesis, taken)
    if (struck === null) return
    this.#rounds.struck(nemesis)
    await this.#endure(nemesis, struck)
    // A node that is still behind counts as hurt: with another one a majority could be missing.
    if (taken.length > 0) await this.#whole()
    this.#claims.free(taken)
  }

  /** Resolves with the fault once there are machines for it; null if its turn ends before. */
  async #strike(nemesis: Nemesis, taken: Machine[]): Promise<Struck | null> {
    const latest = performance.now() + TURN_MS_MAX
    while (performance.now() < latest) {
      // The store may feel the fault before `strike` resolves.
      const fromMs = this.#options.now()
      const fault = await nemesis.strike(this.#context(taken))
      if (fault !== null) return { fault, fromMs }
      this.#claims.free(taken.splice(0))
      await sleep(RETRY_MS)
    }
    return null
  }

  async #endure(nemesis: Nemesis, { fault, fromMs }: Struck): Promise<void> {
    const { now, untilServed, progress } = this.#options
    const { what, machines } = fault
    this.#open += 1
    this.#struck += 1
    progress(`${nemesis.name}: ${what}`)
    let proof: string | null = null
    let problem: string | null = null
    // What clients have seen so far counts, whatever becomes of this fault.
    const noted = (error: unknown): void => void (problem ??= messageOf(error))
    await this.#pause(nemesis.lastsMs ?? LASTS_MS)
    try {
      proof = await fault.proof()
    } catch (error) {
      noted(error)
    }
    await fault.heal().catch(noted)
    this.#open -= 1
    const toMs = now()
    const struck = this.#struck
    const isAlone = (): boolean => this.#open === 0 && this.#struck === struck
    const servedMs = isAlone() ? await untilServed() : null
    // Another fault that began meanwhile may have made it long.
    const recoveryMs = isAlone() ? servedMs : null
    this.records.push({ nemesis: nemesis.name, what, machines, fromMs, toMs, proof, problem, recoveryMs })
    const recovered = recoveryMs === null ? '' : `; all served after ${recoveryMs.toFixed(0)} ms`
    progress(`${nemesis.name}: healed, ${problem ?? proof ?? 'WITHOUT ANY EFFECT'}${recovered}`)
  }

  /** Waits until all copies are complete. Other faults of the round may prevent that as long as they go on. */
  async #whole(): Promise<void> {
    const { store, lab } = this.#options
    await store.whole?.(lab.machines, WHOLE_TIMEOUT_MS)
  }

  #context(taken: Machine[]): RealContext {
    const { lab, store, random } = this.#options
    return {
      lab,
      store,
      random,
      claim: (count) => {
        const machines = this.#claims.take(count)
        if (machines !== null) taken.push(...machines)
        return machines
      },
      whole: () => this.#whole(),
    }
  }

  /** Waits for a time between the two. */
  async #pause([least, most]: readonly [number, number]): Promise<void> {
    await sleep(least + this.#options.random.next() * (most - least))
  }
}
