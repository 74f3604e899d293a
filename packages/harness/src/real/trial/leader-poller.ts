// Polls the leader of each group, for the report page.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../../shared/lab/machine.ts'
import { waitingUntil } from '../../shared/os/waits.ts'
import type { Store } from '../../shared/store/store.ts'
import type { GroupLeader, LeadersSample } from '../../shared/history/run-events.ts'

const EVERY_MS = 250

export class LeaderPoller {
  readonly #records: LeadersSample[] = []
  readonly #ending = new AbortController()
  readonly #watching: Promise<void>

  constructor(store: Store, machines: readonly Machine[], now: () => number) {
    this.#watching = this.#watch(store, machines, now)
  }

  async end(): Promise<readonly LeadersSample[]> {
    this.#ending.abort()
    await waitingUntil('the nodes have named their leaders', this.#watching)
    return this.#records
  }

  /** Polls until aborted, and records a sample only when the leaders have changed. */
  async #watch(store: Store, machines: readonly Machine[], now: () => number): Promise<void> {
    const { signal } = this.#ending
    let last = ''
    while (store.leaders !== undefined && !signal.aborted) {
      const leading = await store.leaders(machines).catch((): readonly GroupLeader[] => [])
      // Take the timestamp after the response. A paused node delays the response, which may then reflect events later than the request.
      const atMs = now()
      const text = JSON.stringify(leading)
      if (text !== last && atMs >= 0) this.#records.push({ atMs, leading })
      last = text
      await sleep(EVERY_MS, undefined, { signal }).catch(() => {})
    }
  }
}
