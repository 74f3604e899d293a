// Delivers a shard's changes from the leader to its watchers, for one term and one history window (docs/internals/watch.md, "At the
// leader").
//
// A change finds its watcher groups with one lookup for each length of prefix in use. Each group's batch is encoded once. A watcher group
// holds all streams with the same key or prefix.
//
// The node queues nothing for a stream. It ends the stream when the request's *credit* of bytes is used up, or the connection has 8 MiB
// unread. The client requests the stream again when its application has caught up.
import {
  encodeWatchBatch,
  encodeWatchRecord,
  isAfter,
  slotOfFilter,
  type WatchPosition,
  type WatchProgress,
} from '@quorate/protocol'
import type { ShardState } from '@quorate/state-machine'
import type { Replica } from '../../replication/group/replica.ts'
import type { InvalidationBarrier } from '../near/invalidation-barrier.ts'
import { batchesOf, isSameTransact } from './batches.ts'
import { WatcherGroup, WatcherGroups } from './watcher-groups.ts'
import type { WatchEnd, Watcher } from './watcher.ts'
import type { Watches } from './watches.ts'
import type { HistoryRecord, HistoryWindow } from './history-window.ts'
import { slotBitmap } from '../moving-shard.ts'

/**
 * Approximate number of history records replayed per event loop turn, which takes a few milliseconds. Remaining watchers wait for the next
 * turn (rule 20).
 */
const REPLAY_STEPS = 20_000
/** A replay is charged one extra step each time it has sent this many bytes. */
const STEP_BYTES = 256

export interface FeedDeps {
  readonly replica: Pick<Replica<ShardState>, 'group' | 'state' | 'leaderTime'>
  readonly barrier: Pick<InvalidationBarrier, 'passAll'>
  readonly window: HistoryWindow
  readonly watches: Pick<Watches, 'moveOf' | 'throttle'>
}

/**
 * A watcher that is about to start. Holds its start position, and the slots that the shard served when the head of the history window was
 * captured.
 */
interface PendingWatcher {
  readonly watcher: Watcher
  readonly from: WatchPosition | WatchEnd
  readonly served: Uint8Array | null
}

export class Feed {
  readonly deps: FeedDeps
  readonly #watcherGroups = new WatcherGroups()
  /** All active watchers, whether they are in `#watcherGroups`, in `#joining`, or waiting at the invalidation barrier. */
  readonly #watchers = new Set<Watcher>()
  readonly #joining = new Set<Watcher>()
  /** Invariant: everything up to this position has passed the invalidation barrier and was sent to every watcher in `#watcherGroups`. */
  #delivered: WatchProgress
  #isAtBarrier = false

  constructor(deps: FeedDeps) {
    this.deps = deps
    this.#delivered = deps.window.head
  }

  get isEmpty(): boolean {
    return this.#watchers.size === 0
  }

  /** Null while no stream has begun. */
  get delivered(): WatchProgress | null {
    return this.#watcherGroups.isEmpty ? null : this.#delivered
  }

  join(watcher: Watcher): void {
    this.#watchers.add(watcher)
    this.#joining.add(watcher)
    this.wake()
  }

  leave(watcher: Watcher): void {
    this.#watchers.delete(watcher)
    this.#joining.delete(watcher)
    this.#watcherGroups.remove(watcher)
  }

  end(why: WatchEnd): void {
    // Send a final progress update. Otherwise an idle stream's last position could be older than the next leader's history, and the stream
    // could not resume there.
    if (why !== 'gap') {
      const batch = {
        bytes: encodeWatchBatch(this.#delivered, this.deps.replica.state.clock, []),
        changes: 0,
      }
      for (const { watchers } of this.#watcherGroups.all())
        for (const watcher of watchers) watcher.deliver(batch)
    }
    for (const watcher of this.#watchers) watcher.end(why)
  }

  /** Schedules delivery of new changes for the end of the turn, or for the end of the throttle's pause. */
  wake(): void {
    const isDue = this.#joining.size > 0 || (!this.isEmpty && isAfter(this.deps.window.head, this.#delivered))
    if (isDue) this.deps.watches.throttle.soon(this.#advance)
  }

  /** Only one range of changes waits at the invalidation barrier at a time, so that changes are never reordered (rule 28). */
  readonly #advance = (): void => {
    if (this.#isAtBarrier || this.isEmpty) return
    const { head } = this.deps.window
    const joiners = this.#takeJoiners(head)
    this.#isAtBarrier = true
    this.deps.barrier.passAll(() => {
      this.#isAtBarrier = false
      this.deps.watches.throttle.wave(() => this.#deliverUpTo(head))
      this.#begin(joiners, head)
      this.wake()
    })
  }

  #takeJoiners(head: WatchProgress): PendingWatcher[] {
    let served: Uint8Array | undefined
    const joiners = [...this.#joining].map((watcher): PendingWatcher => {
      const slot = slotOfFilter(watcher.filter)
      const from = this.#startOf(watcher, slot, head)
      if (slot !== null || watcher.origin.type !== 'now') return { watcher, from, served: null }
      served ??= slotBitmap(this.deps.replica.state.slotsIn('owned'))
      return { watcher, from, served }
    })
    this.#joining.clear()
    return joiners
  }

  #startOf({ origin }: Watcher, slot: number | null, head: WatchProgress): PendingWatcher['from'] {
    const { window, replica } = this.deps
    switch (origin.type) {
      case 'now':
        return slot === null || replica.state.slotOwner(slot).state === 'owned' ? head : 'MOVED'
      case 'after':
        // This leader has applied everything that any leader has delivered. A position beyond the head must therefore come from history
        // that a recovery lost.
        return isAfter(origin, head) ? 'gap' : origin
      case 'birth':
        return window.birth ?? 'gap'
      case 'arrival': {
        if (slot === null) return 'BAD_FRAME'
        const { lastMove, epoch } = replica.state.slotOwner(slot)
        const hasNotCome = lastMove === origin.move && epoch !== origin.move
        return hasNotCome ? head : (window.beforeArrival(slot, origin.move) ?? 'gap')
      }
    }
  }

  #deliverUpTo(head: WatchProgress): void {
    const { window } = this.deps
    const from = this.#delivered
    this.#delivered = head
    if (this.#watcherGroups.isEmpty) return
    if (window.hasAllAfter(from))
      for (const [{ watchers, keysOnly }, records] of this.#watcherGroups.matchAll(
        window.between(from, head),
      ))
        this.#send(watchers, keysOnly, records, head)
    else
      for (const { watchers } of this.#watcherGroups.all()) for (const watcher of watchers) watcher.end('gap')
  }

  #begin(joiners: readonly PendingWatcher[], head: WatchProgress): void {
    let steps = 0
    for (const { watcher, from, served } of joiners) {
      if (watcher.hasEnded) continue
      if (typeof from === 'string') watcher.end(from)
      else if (!this.deps.window.hasAllAfter(from)) watcher.end('gap')
      else if (steps >= REPLAY_STEPS) this.#joining.add(watcher)
      else {
        watcher.begun(head, served)
        steps += this.#replay(watcher, from, head)
      }
    }
  }

  /**
   * Sends the watcher the changes it missed, and adds it to its watcher group if it has caught up. Returns the work done, in replay steps.
   */
  #replay(watcher: Watcher, from: WatchPosition, head: WatchProgress): number {
    const watcherGroup = new WatcherGroup(watcher)
    const { keysOnly } = watcherGroup
    const records: HistoryRecord[] = []
    let [scanned, bytes] = [0, 0]
    let last: HistoryRecord | undefined
    let upTo = head
    for (const kept of this.deps.window.between(from, head)) {
      if (
        last !== undefined &&
        (scanned >= REPLAY_STEPS || bytes >= watcher.credit) &&
        (keysOnly || !isSameTransact(last, kept))
      ) {
        upTo = last
        break
      }
      last = kept
      scanned += 1
      if (!watcherGroup.matches(kept)) continue
      records.push(kept)
      if (kept.type === 'change') bytes += keysOnly ? kept.name().length : kept.bytes
    }
    this.#send([watcher], keysOnly, records, upTo)
    if (upTo !== head) watcher.end('more')
    if (!watcher.hasEnded) this.#watcherGroups.add(watcher)
    return scanned + bytes / STEP_BYTES
  }

  #send(
    watchers: Iterable<Watcher>,
    keysOnly: boolean,
    records: readonly HistoryRecord[],
    upTo: WatchProgress,
  ): void {
    const batches = batchesOf(records, upTo, this.deps.replica.leaderTime(), this.#encode, keysOnly)
    for (const watcher of watchers)
      if (batches === null) watcher.end('gap')
      else for (const batch of batches) watcher.deliver(batch)
  }

  readonly #encode = (kept: Exclude<HistoryRecord, { type: 'flush' }>): Uint8Array => {
    if (kept.type === 'change') return kept.encoded()
    const { record, isUndone } = kept
    const move = this.deps.watches.moveOf(record.move)
    const other = (record.type === 'arrived' ? move?.from : move?.to) ?? 0
    return encodeWatchRecord({ ...record, other: isUndone ? this.deps.replica.group : other })
  }
}
