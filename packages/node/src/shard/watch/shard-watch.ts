// Keeps a replica's history window while watchers need it, and a feed while the replica leads.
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

/** These steps can remove or restore entries without recording a change. */
const breaking: ReadonlySet<SlotChange['step']> = new Set(['found', 'fence', 'own'])

export class ShardWatch {
  readonly #deps: ShardWatchDeps
  #window: HistoryWindow | null = null
  /** The bytes that this window contributes to the node's total. */
  #countedBytes = 0
  #feed: Feed | null = null
  /** When slots were last arriving, in monotonic ms. Their watchers may follow them, even if this shard has no other watchers. */
  #arrivingAt = -Infinity
  /** When the replica last had a watcher or did not lead, monotonic ms. */
  #wantedAt: number
  #isProposing = false

  constructor(deps: ShardWatchDeps) {
    this.#deps = deps
    this.#wantedAt = deps.host.now()
  }

  get wantsChanges(): boolean {
    return this.#window !== null || this.#deps.replica.state.isWatched
  }

  /** The position delivered to all active streams; null if there are none. */
  get delivered(): WatchProgress | null {
    return this.#feed?.delivered ?? null
  }

  /** Called after each log entry, and after the barrier has seen it. */
  applied(): void {
    const { host, replica, watches } = this.#deps
    const { state } = replica
    const step = state.slotChange?.step
    const isArriving = (step === 'expect' || step === 'accept') && watches.mayBeUsed
    if (!isArriving && !this.wantsChanges) return
    const now = host.now()
    if (isArriving) this.#arrivingAt = now
    if (step !== undefined && breaking.has(step)) return this.#replace(HistoryWindow.after(state))
    // A snapshot has replaced the state if the indexes do not follow each other.
    if (this.#window?.head.index !== state.appliedIndex - 1) this.#replace(new HistoryWindow(state))
    this.#window?.applied(state, now)
    this.#trim(now)
    this.#feed?.wake()
  }

  /** Takes a watcher after a linearizable read, so that the head of the window is not behind anything that the client knows. */
  join(watcher: Watcher): void {
    const { host, replica, barriers, watches } = this.#deps
    const { state } = replica
    const barrier = barriers.current
    const window = this.#window
    if (barrier === null || state.appliedTerm !== barrier.term) return watcher.end('NOT_LEADER')
    this.#wantedAt = host.now()
    if (!state.isWatched) this.#propose(true)
    // A stream starts only once all replicas keep a window. Until then the client retries.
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
    // Undelivered records are kept, unless they alone exceed the size limit.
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
      // Apply reports no changes for the entry that turns watching on, so that entry must contain nothing else.
      needsOwnEntry: true,
    })
    host.turn.at('propose', replica.proposeQueued)
  }
}
