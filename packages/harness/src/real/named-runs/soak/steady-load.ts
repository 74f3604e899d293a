// Repeats one activity at its rate, one round at a time, and records its latencies and failures.
import { messageOf } from '@quorate/runtime'
import { setTimeout as sleep } from 'node:timers/promises'
import { percentile } from '../../trial/percentile.ts'
import type { Activity } from './activities.ts'
import type { Reading } from './growth.ts'

export interface LoadOutcome {
  readonly name: string
  readonly rounds: number
  readonly failures: number
  readonly firstFailure: string | null
}

export class SteadyLoad {
  readonly #activity: Activity
  readonly #outcome: Promise<LoadOutcome>
  readonly #latenciesMs: number[] = []
  #isRunning = true

  constructor(activity: Activity) {
    this.#activity = activity
    this.#outcome = this.#repeat()
  }

  /** Returns the p99 of the rounds since the previous call. */
  takeLatency(): Reading {
    const value = percentile(this.#latenciesMs.splice(0), 0.99)
    return { name: `p99 of ${this.#activity.name}`, kind: 'latency', value }
  }

  stop(): Promise<LoadOutcome> {
    this.#isRunning = false
    return this.#outcome
  }

  async #repeat(): Promise<LoadOutcome> {
    let rounds = 0
    let failures = 0
    let firstFailure: string | null = null
    while (this.#isRunning) {
      const startMs = performance.now()
      try {
        await this.#activity.run(rounds)
      } catch (error) {
        failures += 1
        firstFailure ??= messageOf(error)
      }
      rounds += 1
      const elapsedMs = performance.now() - startMs
      this.#latenciesMs.push(elapsedMs)
      await sleep(Math.max(0, this.#activity.intervalMs - elapsedMs))
    }
    return { name: this.#activity.name, rounds, failures, firstFailure }
  }
}
