// Asks again and again who leads what, for the page.
import { setTimeout as sleep } from 'node:timers/promises'
import type { Machine } from '../lab/machine.ts'
import type { GroupLeader, Store } from '../store/store.ts'
import type { LeadersSample } from './result.ts'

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
    await this.#watching
    return this.#records
  }

  /** Notes each change, not each answer. */
  async #watch(store: Store, machines: readonly Machine[], now: () => number): Promise<void> {
    const { signal } = this.#ending
    let last = ''
    while (store.leaders !== undefined && !signal.aborted) {
      const leading = await store.leaders(machines).catch((): readonly GroupLeader[] => [])
      // An answer may tell of something that happened after the question: a node that stands still makes it late.
      const atMs = now()
      const text = JSON.stringify(leading)
      if (text !== last && atMs >= 0) this.#records.push({ atMs, leading })
      last = text
      await sleep(EVERY_MS, undefined, { signal }).catch(() => {})
    }
  }
}
