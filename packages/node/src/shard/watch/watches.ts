// Node-wide state for watches: the memory budget, the throttle, counters, and the source and target shards of recent moves.
import { type GroupId, limits, type SlotMove } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import type { WatchMeasures } from '../../measures.ts'
import { WatchThrottle, type WatchThrottleDeps } from './throttle.ts'

/**
 * A history window keeps each change for five minutes. The window itself is also kept for five minutes after its last watcher disconnects,
 * so that a program can restart and resume its watch.
 */
export const WINDOW_MS = 300_000
/** Memory limit for all history windows of a node (64 MiB). */
export const WINDOWS_BYTES = 67_108_864
/** Maximum number of slot moves whose source and target shards are remembered. */
const MOVES_MAX = 4_096

interface Tickable {
  tick(now: number): void
}

export class Watches {
  readonly counts: { -readonly [Name in keyof WatchMeasures]: number } = {
    streams: 0,
    changes: 0,
    gaps: 0,
    windowBytes: 0,
  }
  readonly throttle: WatchThrottle
  readonly #deps: WatchThrottleDeps
  /** The replicas that have a window, and the connections that have streams. */
  readonly #replicas = new Set<Tickable>()
  readonly #connections = new Set<Tickable>()
  /** Slot moves by id, oldest first. */
  readonly #moves = new Map<number, { readonly from: GroupId; readonly to: GroupId }>()
  /** Null while `#replicas` and `#connections` are both empty. */
  #timer: Timer | null = null

  constructor(deps: WatchThrottleDeps) {
    this.#deps = deps
    this.throttle = new WatchThrottle(deps)
  }

  /**
   * Returns the memory quota for a window that currently uses `ownBytes`. The window may use whatever the other windows leave free, and is
   * always entitled to an equal part of the node's budget.
   */
  quotaFor(ownBytes: number): number {
    return Math.max(WINDOWS_BYTES - this.counts.windowBytes + ownBytes, WINDOWS_BYTES / this.#replicas.size)
  }

  /** Records the moves in progress. A shard's log contains only a move's id, but a watcher needs to know the other shard involved. */
  recordMoves(moves: readonly SlotMove[]): void {
    for (const { id, from, to } of moves) this.#moves.set(id, { from, to })
    for (const id of this.#moves.keys()) {
      if (this.#moves.size <= MOVES_MAX) return
      this.#moves.delete(id)
    }
  }

  moveOf(id: number): { readonly from: GroupId; readonly to: GroupId } | undefined {
    return this.#moves.get(id)
  }

  trackReplica(replica: Tickable, hasWindow: boolean): void {
    this.#note(this.#replicas, replica, hasWindow)
  }

  trackConnection(connection: Tickable, hasStreams: boolean): void {
    this.#note(this.#connections, connection, hasStreams)
  }

  #note(set: Set<Tickable>, tickable: Tickable, isMember: boolean): void {
    if (isMember) set.add(tickable)
    else set.delete(tickable)
    this.#arm()
  }

  #arm(): void {
    if (this.#replicas.size + this.#connections.size > 0) {
      this.#timer ??= this.#deps.timers.after(limits.watchProgressMs, this.#tick)
      return
    }
    this.throttle.stop()
    this.#timer?.cancel()
    this.#timer = null
  }

  readonly #tick = (): void => {
    this.#timer = null
    const now = this.#deps.now()
    for (const tickable of [...this.#replicas, ...this.#connections]) tickable.tick(now)
    this.#arm()
  }
}
