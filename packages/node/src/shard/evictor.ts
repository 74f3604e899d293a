// Evicts for one quota, which is that of a shard or of a pinned database (docs/internals/eviction.md). A round searches for victims,
// proposes their eviction, and waits for the commit. The next round follows at once or after a pause.
import { encodeSection, limits, type Victim } from '@quorate/protocol'
import { asError, type Timer } from '@quorate/runtime'
import type { ShardState, VictimRequest } from '@quorate/state-machine'
import { noopRequester } from '../base/requests.ts'
import type { ReplicaHost } from '../replication/group/host.ts'
import type { Replica } from '../replication/group/replica.ts'

/** Delay before continuing an unfinished search for victims. The search may first have to lower the use counter of every entry. */
export const EVICT_RETRY_MS = 1
/** Delay before retrying when nothing could be evicted. */
export const EVICT_IDLE_MS = 100

export interface EvictorDeps {
  readonly host: ReplicaHost
  readonly replica: Replica<ShardState>
}

/** Everything in which the evictions for two quotas differ. */
export interface EvictionQuota {
  readonly inDatabases: boolean
  /** False while this replica must not evict for the quota. The evictor then drops its victims, and sets no timer. */
  readonly isEnforced: boolean
  /** Returns how much to evict, or null for nothing. */
  nextRequest(): VictimRequest | null
  /** Reads the store through `Evictor.afterRead`, and ends with one call of `Evictor.evict`, possibly synchronously. */
  search(request: VictimRequest): void
  /** Returns how long to pause after a committed eviction. */
  pauseMs(): number
  /** Called after a round and its pause. It calls `Evictor.beginRound` if the state may be read. */
  maybeEvict(): void
}

export class Evictor {
  readonly #deps: EvictorDeps
  readonly #quota: EvictionQuota
  /** True from the start of a search until its eviction is answered. A hand serves only one search at a time. */
  #isInRound = false
  #timer: Timer | null = null

  constructor(deps: EvictorDeps, quota: EvictionQuota) {
    this.#deps = deps
    this.#quota = quota
  }

  /** Does nothing during a round or a pause, or if nothing needs to be evicted. */
  beginRound(): void {
    if (this.#isInRound || this.#timer !== null) return
    const request = this.#quota.nextRequest()
    if (request === null) return
    // Like any change, an eviction uses memory until the next checkpoint, so wait if memory is full. A full disk does not stop eviction.
    if (this.#deps.host.memory.admission === 'overloaded') return this.#endRound(EVICT_IDLE_MS)
    this.#isInRound = true
    this.#quota.search(request)
  }

  /** Continues the search with the rows. They are outdated if the replica stopped or a snapshot replaced the state during the read. */
  afterRead<Rows>(read: Promise<Rows>, use: (rows: Rows) => void): void {
    const { replica } = this.#deps
    const { state } = replica
    read
      .then((rows) => (replica.condition === 'live' && replica.state === state ? use(rows) : this.evict([])))
      .catch((error: unknown) => replica.failed(asError(error)))
  }

  /** Ends the search. An empty list means that the search is unfinished, and null means that nothing can be evicted at present. */
  evict(found: readonly Victim[] | null): void {
    if (found === null || !this.#quota.isEnforced) return this.#endRound(EVICT_IDLE_MS)
    if (found.length === 0) return this.#endRound(EVICT_RETRY_MS)
    const { host, replica } = this.#deps
    const failed = (): void => this.#endRound(EVICT_IDLE_MS)
    const requester = { answers: () => this.#endRound(this.#quota.pauseMs()), refused: failed, open: failed }
    const flags = this.#quota.inDatabases ? ({ inDatabases: true } as const) : {}
    for (let at = 0; at < found.length; at += limits.evictEntries) {
      const victims = found.slice(at, at + limits.evictEntries)
      // The log keeps the order of the sections, so the last one ends the round.
      const isLast = at + victims.length === found.length
      replica.proposals.enqueue({
        bytes: encodeSection({ kind: 'evict', group: replica.group, victims, ...flags }),
        requester: isLast ? requester : noopRequester,
      })
    }
    host.turn.at('propose', replica.proposeQueued)
  }

  cancelPause(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #endRound(pauseMs: number): void {
    this.#isInRound = false
    if (pauseMs === 0) return this.#quota.maybeEvict()
    if (!this.#quota.isEnforced) return
    this.#timer = this.#deps.host.timers.after(pauseMs, () => {
      this.#timer = null
      this.#quota.maybeEvict()
    })
  }
}
