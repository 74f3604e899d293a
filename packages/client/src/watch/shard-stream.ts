// The stream of one watch from one shard. It finds the leader again and again, and keeps what has come until the watch takes it.
import {
  type GroupId,
  isAfter,
  limits,
  overloadError,
  QuorateError,
  type StreamEnd,
  quotedKey,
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

/** 4 MiB: the credit of all streams of a watch, and at least 64 KiB for each. A stream keeps up to twice its credit, and one frame more. */
const WATCH_CREDIT_BYTES = 4_194_304
const STREAM_CREDIT_BYTES_MIN = 65_536
/** What a record counts beside its key and value. At least what it takes on the wire. */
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
  /** True until the watch has been ready. A full node ends a new watch, and an old one waits for room. */
  readonly isNew: boolean
  /** The stream has more to take, or has begun. */
  streamUpdated(stream: ShardStream): void
  /** The stream cannot go on from where it is. */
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
  /** The slots that the shard served where a stream of all slots began `now`. */
  served: Uint8Array | null = null
  /** The shard's position after the stream was opened or last asked to `refreshHead`; null until the leader has told it. */
  head: WatchProgress | null = null
  /** The highest number of a move that the shard had seen, as far as the watch has taken the stream. */
  move = 0
  readonly #deps: StreamDeps
  readonly #owner: StreamOwner
  /** Everything up to here has been taken, and below: has come. */
  #taken: WatchOrigin
  #received: WatchOrigin
  readonly #queue: Received[] = []
  /** The next record of the first batch. */
  #at = 0
  #queuedBytes = 0
  #address = ''
  /** Ends the request under way; null if there is none. */
  #cancel: (() => void) | null = null
  #timer: Timer | null = null
  /** The stream asks again once the watch has taken enough. */
  #isPaused = false
  #immediateRetries = 0
  /** When a node first refused the token since the stream last began, monotonic ms. */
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

  /** All changes up to this version have been taken; -1 while the stream has no position. */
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

  /** Takes the next record, or the end of its batch. */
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

  /** Asks the leader for a new `head`. */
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

  // Reports of the link (`StreamListener`).

  begun(head: WatchProgress, served: Uint8Array | null): void {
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

  /** A node that has not heard of a new token yet changes its mind a moment later. */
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
  const reasons: Partial<Record<typeof code, string>> = {
    NOT_ALLOWED: `the token is not valid, or lacks the read right for the ${isPrefix ? 'prefix' : 'key'} ${quotedKey(key)}`,
    MIXED_VERSIONS: 'a node of the cluster is too old for watches',
  }
  return new QuorateError(
    code,
    'not-done',
    `${address}: ${reasons[code] ?? `the watch was refused with ${code}`}`,
  )
}
