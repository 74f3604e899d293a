// A watch's stream from one shard. It resubscribes whenever the leader changes, and buffers records until the watch consumes them.
import {
  type GroupId,
  isAfter,
  limits,
  overloadError,
  QuorateError,
  type StreamEnd,
  quotedPrefix,
  type WatchFilter,
  type WatchNotice,
  type WatchOrigin,
  type WatchProgress,
  type WatchRecord,
} from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { backoffMs, retryActionFor } from '../calls/retry-policy.ts'
import { IMMEDIATE_RETRIES_MAX, TOKEN_PROPAGATION_MS } from '../limits.ts'
import type { Links } from '../link/links.ts'
import type { StreamListener } from '../link/watch-link.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import type { ShardCursor } from './cursor.ts'

/**
 * The flow control credit of a watch, 4 MiB, divided among its streams with at least 64 KiB each. A stream buffers up to twice its credit
 * plus one frame.
 */
const WATCH_CREDIT_BYTES = 4_194_304
const STREAM_CREDIT_BYTES_MIN = 65_536
/** The overhead charged per record on top of its key and value. It is at least the overhead on the wire. */
const RECORD_BYTES = 100

export interface StreamDeps {
  readonly runtime: ClientRuntime
  readonly topology: Topology
  readonly links: Pick<
    Links,
    'to' | 'refresh' | 'failedRounds' | 'isAccessDenied' | 'replaced' | 'lastFailure'
  >
}

export interface StreamOwner {
  readonly filter: WatchFilter
  /** True until the watch first becomes ready. At a node's stream limit, a new watch fails, while an established watch keeps retrying. */
  readonly isNew: boolean
  /** Called when the stream has started or has received more data. */
  streamUpdated(stream: ShardStream): void
  /** Called when the stream cannot resume from its position. */
  lost(): void
  failed(error: unknown): void
}

interface Received {
  readonly records: readonly WatchRecord[]
  readonly t: number
  readonly bytes: number
  upTo: WatchProgress
}

export class ShardStream implements StreamListener {
  readonly group: GroupId
  readonly knownAt: number
  /** A bitmap of the slots that the shard served when the stream started. Set only for an all-slots stream with the origin `now`. */
  served: Uint8Array | null = null
  /** The shard's latest position, as reported after the stream was opened or `refreshHead` was called; null until the leader reports it. */
  head: WatchProgress | null = null
  /** The highest slot move number that the shard had seen, as of the consumed part of the stream. */
  move = 0
  /** True from the start of a subscription until it fails. */
  isConnected = false
  readonly #deps: StreamDeps
  readonly #owner: StreamOwner
  /** `#taken` is the position that the watch has consumed, and `#received` is the position that has arrived from the node. */
  #taken: WatchOrigin
  #received: WatchOrigin
  readonly #queue: Received[] = []
  /** The index of the next record in the first queued batch. */
  #at = 0
  #queuedBytes = 0
  #address = ''
  /** Cancels the current subscription; null if there is none. */
  #cancel: (() => void) | null = null
  #timer: Timer | null = null
  /** True while the stream is paused for backpressure. It resubscribes once the watch has consumed enough. */
  #isPaused = false
  #immediateRetries = 0
  /** When a node first refused the token since the last successful subscription, in monotonic ms. */
  #deniedAt: number | null = null

  constructor({ group, knownAt, origin }: ShardCursor, deps: StreamDeps, owner: StreamOwner) {
    this.group = group
    this.knownAt = knownAt
    this.#taken = origin
    this.#received = origin
    this.#deps = deps
    this.#owner = owner
    this.#subscribe()
  }

  get cursor(): ShardCursor {
    return { group: this.group, knownAt: this.knownAt, origin: this.#taken }
  }

  /** All changes up to this version have been consumed; -1 while the stream has no position. */
  get version(): number {
    return this.#taken.type === 'after' ? this.#taken.version : -1
  }

  get isAtHead(): boolean {
    return this.head !== null && this.#taken.type === 'after' && !isAfter(this.head, this.#taken)
  }

  get isEmpty(): boolean {
    return this.#queue.length === 0
  }

  /** The next record; undefined if there is none, or if the batch is used up. */
  get next(): WatchRecord | undefined {
    return this.#queue[0]?.records[this.#at]
  }

  /** The log time at which the next record was sent. */
  get t(): number {
    return this.#queue[0]?.t ?? 0
  }

  /** Consumes the next record, or completes the current batch if no records remain in it. */
  take(): void {
    const [batch] = this.#queue
    if (batch === undefined) return
    const record = batch.records[this.#at]
    const { version, index } = record ?? batch.upTo
    this.#taken = { type: 'after', version, index }
    if (record !== undefined) {
      this.#at += 1
      if ('move' in record) this.move = Math.max(this.move, record.move)
      return
    }
    this.move = Math.max(this.move, batch.upTo.move)
    this.#queue.shift()
    this.#at = 0
    this.#queuedBytes -= batch.bytes
    if (this.#isPaused) this.#subscribe()
  }

  /** Resubscribes to get a new `head` from the leader. */
  refreshHead(): void {
    this.head = null
    this.stop()
    this.#subscribe()
  }

  stop(): void {
    this.#cancel?.()
    this.#cancel = null
    this.#timer?.cancel()
    this.#isPaused = false
  }

  // Callbacks from the link (`StreamListener`).

  begun(head: WatchProgress, served: Uint8Array | null): void {
    this.isConnected = true
    this.#immediateRetries = 0
    this.#deniedAt = null
    this.head ??= head
    if (this.#received.type === 'now') {
      this.served = served
      this.move = head.move
      this.#received = { type: 'after', version: head.version, index: head.index }
      this.#taken = this.#received
    }
    this.#owner.streamUpdated(this)
  }

  changes({
    records,
    t,
    upTo,
  }: Pick<Extract<WatchNotice, { type: 'changes' }>, 'records' | 't' | 'upTo'>): void {
    const bytes = records.reduce((sum, record) => sum + bytesOf(record), 0)
    const last = this.#queue.at(-1)
    if (records.length === 0 && last !== undefined) last.upTo = upTo
    else this.#queue.push({ records, t, bytes, upTo })
    this.#queuedBytes += bytes
    this.#received = { type: 'after', version: upTo.version, index: upTo.index }
    this.#owner.streamUpdated(this)
  }

  progress(upTo: WatchProgress): void {
    if (this.#received.type === 'after' && isAfter(upTo, this.#received))
      this.changes({ records: [], t: 0, upTo })
  }

  ended(why: StreamEnd, leader: string | null): void {
    const { topology, links } = this.#deps
    this.#cancel = null
    if (why === 'more') return this.#subscribe()
    this.isConnected = false
    if (why === 'gap' || why === 'MOVED') return this.#owner.lost()
    if (why === 'full')
      return this.#owner.isNew ? this.#owner.failed(full(this.#address)) : this.#subscribeLater()
    if (why === 'NOT_ALLOWED' && !this.#isPermanentlyDenied()) return this.#subscribeLater()
    const reaction = retryActionFor(why)
    if (reaction === 'end') return this.#owner.failed(refused(why, this.#address, this.#owner.filter))
    if (reaction !== 'later') topology.recordNotLeader(this.group, this.#address, leader)
    this.#immediateRetries += 1
    const isImmediate = this.#immediateRetries <= IMMEDIATE_RETRIES_MAX && links.failedRounds === 0
    if (reaction === 'remap' || (reaction === 'elsewhere' && !isImmediate)) links.refresh.request()
    if (reaction === 'elsewhere' && isImmediate) this.#subscribe()
    else this.#subscribeLater()
  }

  /** A denial is final only after `TOKEN_PROPAGATION_MS`, because a new token may not have reached the node yet. */
  #isPermanentlyDenied(): boolean {
    const now = this.#deps.runtime.clock.monotonicMs()
    this.#deniedAt ??= now
    return now - this.#deniedAt >= TOKEN_PROPAGATION_MS
  }

  #subscribe(): void {
    const { topology, links } = this.#deps
    const shards = topology.map?.groups.length ?? 1
    const credit = Math.max(STREAM_CREDIT_BYTES_MIN, Math.floor(WATCH_CREDIT_BYTES / shards))
    this.#isPaused = this.#queuedBytes > credit
    if (this.#isPaused) return
    const address = topology.addressFor(this.group)
    if (address === null) {
      links.refresh.request()
      return this.#subscribeLater()
    }
    this.#address = address
    const spec = { group: this.group, filter: this.#owner.filter, origin: this.#received, credit }
    this.#cancel = links.to(address).watches.open(spec, this)
  }

  #subscribeLater(): void {
    this.isConnected = false
    const { runtime, links } = this.#deps
    const pauseMs = backoffMs({ overloadCount: 0 }, links.failedRounds, runtime.random.next())
    this.#timer = runtime.timers.after(pauseMs, () => this.#subscribe())
  }
}

function bytesOf(record: WatchRecord): number {
  if ('slots' in record) return RECORD_BYTES + 8 * record.slots.length
  const valueBytes = record.type === 'set' && record.value.type === 'bytes' ? record.value.bytes.length : 0
  return RECORD_BYTES + record.key.length + valueBytes
}

const full = (address: string): QuorateError =>
  overloadError('watch_limit', `${address} has reached its limit of ${limits.watchStreams} watch streams`)

function refused(code: QuorateError['code'], address: string, { key, isPrefix }: WatchFilter): QuorateError {
  const reason =
    code === 'NOT_ALLOWED'
      ? `the token is not valid, or lacks the read right for the ${isPrefix ? 'prefix' : 'key'} ${quotedPrefix(key)}`
      : `the watch was refused with ${code}`
  return new QuorateError(code, 'not-done', `${address}: ${reason}`)
}
