/**
 * Chooses the entries to evict. Entries that are only in the store go first, as long as few rows have to be read to find them. Otherwise
 * the eviction hand chooses among the entries in memory, which needs no reads.
 */
import { asError } from '@quorate/runtime'
import type { Victim } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/** Scans of the store for one eviction. */
const EVICT_SCANS = 16

/** Victims are taken from the store first if at least this fraction of the rows last read were victims. */
const YIELD_MIN = 0.25
/** Even at a lower yield, every 64th choice tries the store, because entries keep leaving memory. */
const STORE_RETRY_INTERVAL = 64

export class VictimSource {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  /** Victims per row read last. Starts at 1, so that a new leader begins with the store. */
  #yield = 1
  #calls = 0
  #isMemoryExhausted = false

  constructor(host: ReplicaHost, replica: Replica<ShardState>) {
    this.#host = host
    this.#replica = replica
  }

  /**
   * Finds at most `count` victims that total about `bytes`. Calls `then` once, unless the replica stops. An empty list means that the
   * caller should retry; null means that nothing can be evicted now.
   */
  choose(bytes: number, count: number, then: (victims: readonly Victim[] | null) => void): void {
    this.#calls += 1
    const fromStore =
      this.#yield >= YIELD_MIN || this.#isMemoryExhausted || this.#calls % STORE_RETRY_INTERVAL === 0
    if (fromStore) {
      this.#fromStore(count)
        .then(then)
        .catch((error: unknown) => this.#replica.failed(asError(error)))
      return
    }
    const victims = this.#state.chooseVictims(bytes, count)
    this.#isMemoryExhausted = victims === null
    // If memory has no victims, return an empty list. The evictor then retries, and the retry scans the store.
    then(victims ?? [])
  }

  get #state(): ShardState {
    return this.#replica.state
  }

  async #fromStore(count: number): Promise<readonly Victim[] | null> {
    const { group, state, generation } = this.#replica
    const victims: Victim[] = []
    let rowsSeen = 0
    for (let scans = 0; scans < EVICT_SCANS && victims.length < count; scans++) {
      const scan = this.#state.scanCold()
      if (scan === null) break
      // One after another, since each scan goes on where the last one ended.
      const rows = await this.#host.store.scan(group, generation, scan)
      // A snapshot replaced the state meanwhile: the rows belong to the old one.
      if (this.#replica.condition !== 'live' || this.#replica.state !== state) return []
      scan.complete(rows)
      rowsSeen += rows.length
      victims.push(...scan.victims)
    }
    this.#yield = rowsSeen === 0 ? 0 : victims.length / rowsSeen
    const nothing = this.#isMemoryExhausted && victims.length === 0
    this.#isMemoryExhausted = false
    return nothing ? null : victims.slice(0, fixed.evictEntries)
  }
}
