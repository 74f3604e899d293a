/**
 * Chooses the entries to evict. Entries that are only on disk are preferred, as long as finding them takes few row reads. Otherwise the
 * victims are chosen among the entries in memory, which needs no disk reads.
 */
import { asError } from '@quorate/runtime'
import type { Victim } from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import { fixed } from '../base/settings.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/** Maximum number of store scans per eviction. */
const EVICT_SCANS = 16

/** The store is searched before memory if its last search found at least this many eviction victims per row read. */
const YIELD_MIN = 0.25
/**
 * Every 64th search tries the store even if it had few victims last time, because entries that drop out of memory keep adding candidates
 * there.
 */
const STORE_RETRY_INTERVAL = 64

export class VictimSource {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  /** Victims found per row in the last store search. Starts at 1, so that a new leader tries the store first. */
  #yield = 1
  #calls = 0
  #isMemoryExhausted = false

  constructor(host: ReplicaHost, replica: Replica<ShardState>) {
    this.#host = host
    this.#replica = replica
  }

  /**
   * Finds up to `count` victims that total about `bytes`. Calls `then` once, possibly synchronously, unless the replica fails. An empty
   * list means that the search is unfinished, and null means that nothing can be evicted at present.
   */
  choose(bytes: number, count: number, then: (victims: readonly Victim[] | null) => void): void {
    this.#calls += 1
    const fromStore =
      this.#yield >= YIELD_MIN || this.#isMemoryExhausted || this.#calls % STORE_RETRY_INTERVAL === 0
    if (fromStore) {
      this.#fromStore(bytes, count)
        .then(then)
        .catch((error: unknown) => this.#replica.failed(asError(error)))
      return
    }
    const victims = this.#state.chooseVictims(bytes, count)
    this.#isMemoryExhausted = victims === null
    // If memory has no victims (null), return an empty list. The evictor then retries, and that attempt searches the store.
    then(victims ?? [])
  }

  get #state(): ShardState {
    return this.#replica.state
  }

  async #fromStore(bytes: number, count: number): Promise<readonly Victim[] | null> {
    const { group, state, generation } = this.#replica
    const victims: Victim[] = []
    let rowsSeen = 0
    let pageBytes = 0
    for (let scans = 0; scans < EVICT_SCANS && victims.length < count && pageBytes < bytes; scans++) {
      const scan = this.#state.scanCold()
      if (scan === null) break
      // The scans must run sequentially, because each continues where the previous scan ended.
      const rows = await this.#host.store.scan(group, generation, scan)
      // If the replica stopped or a snapshot replaced the state during the scan, the rows are outdated.
      if (this.#replica.condition !== 'live' || this.#replica.state !== state) return []
      scan.complete(rows)
      rowsSeen += rows.length
      // Stop once enough is freed. `count` assumes entries of average size, but evicting one collection can free far more.
      for (const victim of scan.victims) {
        if (pageBytes >= bytes) break
        victims.push(victim)
        pageBytes += victim.pageBytes ?? 0
      }
    }
    this.#yield = rowsSeen === 0 ? 0 : victims.length / rowsSeen
    const nothing = this.#isMemoryExhausted && victims.length === 0
    this.#isMemoryExhausted = false
    return nothing ? null : victims.slice(0, fixed.evictEntries)
  }
}
