// Watch support for a shard's replica. Every replica keeps a history window while watches need it, and the leader also runs a feed for the
// watchers.
//
// A leader marks the shard as watched before its first stream begins, and clears the mark after five minutes without a stream. A replica
// also keeps a window for five minutes after slots were expected or arrived. Without a window, apply reports no changes. After a restart
// or a snapshot, a window begins with the next log entry. The `fence` and `own` of a recovery empty it, because entries may have been
// lost without a change.
//
// One window may take the memory that the others leave free, and is guaranteed an equal quota. Placeholders of `getOrSet` count as
// absent, so a placeholder that replaces a value is `gone`.
import { encodeSection, isAfter, type WatchProgress } from '@quorate/protocol'
import type { ShardState, SlotChange } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'
import type { Replica } from '../../replication/group/replica.ts'
import type { ShardBarriers } from '../near/shard-barriers.ts'
import { Feed } from './feed.ts'
import type { WatchEnd, Watcher } from './watcher.ts'
import { WINDOW_MS, WINDOWS_BYTES, type Watches } from './watches.ts'
import { HistoryWindow } from './history-window.ts'

export interface ShardWatchDeps {
  readonly host: Pick<ReplicaHost, 'turn' | 'now'>
  readonly replica: Replica<ShardState>
  readonly barriers: Pick<ShardBarriers, 'current'>
  readonly watches: Watches
}

/** These move steps can make entries disappear or reappear without a corresponding change record. */
const breaking: ReadonlySet<SlotChange['step']> = new Set(['found', 'fence', 'own'])

export class ShardWatch {
  readonly #deps: ShardWatchDeps
  #window: HistoryWindow | null = null
  /** This window's contribution to the node-wide `windowBytes` total. */
  #countedBytes = 0
  #feed: Feed | null = null
  /**
   * Monotonic time in ms at which slots last began to move into this shard. Their watchers may follow them here, so the shard keeps a
   * history window even if it has no watchers yet.
   */
  #arrivingAt = -Infinity
  /** Monotonic time in ms at which the replica last had a watcher or was not the leader. */
  #wantedAt: number
  #isProposing = false

  constructor(deps: ShardWatchDeps) {
    this.#deps = deps
    this.#wantedAt = deps.host.now()
  }

  get wantsChanges(): boolean {
    return this.#window !== null || this.#deps.replica.state.isWatched
  }

  /** The position up to which changes were delivered to all started streams, or null if there are no such streams. */
  get delivered(): WatchProgress | null {
    return this.#feed?.delivered ?? null
  }

  /** Called after each log entry is applied and the invalidation barrier has processed it. */
  applied(): void {
    const { host, replica } = this.#deps
    const { state } = replica
    const step = state.slotChange?.step
    const isArriving = step === 'expect' || step === 'accept'
    if (!isArriving && !this.wantsChanges) return
    const now = host.now()
    if (isArriving) this.#arrivingAt = now
    if (step !== undefined && breaking.has(step)) return this.#replace(HistoryWindow.after(state))
    // A gap in the indexes means that a snapshot has replaced the state, so start a new window.
    if (this.#window?.head.index !== state.appliedIndex - 1) this.#replace(new HistoryWindow(state))
    this.#window?.applied(state, now)
    this.#trim(now)
    this.#feed?.wake()
  }

  /** Adds a watcher. Call this after a linearizable read, so that the window's head includes everything the client has already seen. */
  join(watcher: Watcher): void {
    const { host, replica, barriers, watches } = this.#deps
    const { state } = replica
    const barrier = barriers.current
    const window = this.#window
    if (barrier === null || state.appliedTerm !== barrier.term) return watcher.end('NOT_LEADER')
    this.#wantedAt = host.now()
    if (!state.isWatched) this.#propose(true)
    // A stream must not start until all replicas are certain to retain its changes. The client retries.
    if (this.#isProposing || window?.head.index !== state.appliedIndex) return watcher.end('not_ready')
    this.#feed ??= new Feed({ replica, barrier, window, watches })
    this.#feed.join(watcher)
  }

  leave(watcher: Watcher): void {
    this.#feed?.leave(watcher)
  }

  roleChanged(): void {
    if (this.#feed?.deps.barrier !== this.#deps.barriers.current) this.#endFeed('NOT_LEADER')
  }

  /** Called every second while there is a window. */
  tick(now: number): void {
    const { replica } = this.#deps
    if (!replica.isLeader || this.#feed?.isEmpty === false) this.#wantedAt = now
    this.#trim(now)
    if (replica.state.isWatched) {
      if (now - this.#wantedAt >= WINDOW_MS) this.#propose(false)
    } else if (now - this.#arrivingAt >= WINDOW_MS) this.#replace(null)
  }

  stop(): void {
    this.#endFeed('REPLICA_STOPPED')
    this.#replace(null)
  }

  #trim(now: number): void {
    const { watches } = this.#deps
    const window = this.#window
    if (window === null) return
    const { delivered } = this
    const bytesMax = watches.quotaFor(this.#countedBytes)
    // Keep undelivered records, unless they alone exceed the node-wide limit.
    window.trim((oldest) =>
      delivered !== null && isAfter(oldest, delivered)
        ? window.bytes > WINDOWS_BYTES
        : window.bytes > bytesMax || now - oldest.at > WINDOW_MS,
    )
    this.#count(window.bytes)
  }

  #count(bytes: number): void {
    this.#deps.watches.counts.windowBytes += bytes - this.#countedBytes
    this.#countedBytes = bytes
  }

  #replace(window: HistoryWindow | null): void {
    this.#endFeed('gap')
    this.#window = window
    this.#count(0)
    this.#deps.watches.trackReplica(this, window !== null)
  }

  #endFeed(why: WatchEnd): void {
    this.#feed?.end(why)
    this.#feed = null
  }

  #propose(isWatched: boolean): void {
    if (this.#isProposing) return
    this.#isProposing = true
    const { host, replica } = this.#deps
    const done = (): void => void (this.#isProposing = false)
    replica.proposals.enqueue({
      bytes: encodeSection({ kind: 'watched', group: replica.group, isWatched }),
      requester: { answers: done, refused: done, open: done },
      // Apply reports no changes for the log entry that sets `isWatched`, so that entry must contain nothing else.
      needsOwnEntry: true,
    })
    host.turn.at('propose', replica.proposeQueued)
  }
}
