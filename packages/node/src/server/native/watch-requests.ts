// Manages one client's watch streams: permissions, flow control and termination (docs/internals/watch.md).
import {
  type GroupId,
  isOverloadReason,
  limits,
  watchBatchFrame,
  type WatchFilter,
  type WatchOrigin,
  type WatchProgress,
  type WatchRequest,
} from '@quorate/protocol'
import type { Connection } from '@quorate/runtime'
import type { AuditLog } from '../../access/audit.ts'
import { type Caller, mayRead, mayReadPrefix } from '../../access/caller.ts'
import type { RecordBatch, WatchEnd, Watcher } from '../../shard/watch/watcher.ts'
import type { Watches } from '../../shard/watch/watches.ts'
import type { ServedShard, Service } from '../service.ts'
import type { ReplyOutbox } from './outbox.ts'
import type { OverloadCounts } from '../../base/overloads.ts'

/** Maximum flow control credit per watch request (4 MiB), regardless of how much the client requests. */
const STREAM_CREDIT_BYTES = 4_194_304
/** A connection's streams end if it has more than 8 MiB unread. The client later resumes from the shard's window of recent changes. */
const UNREAD_BYTES = 8_388_608

export interface WatchRequestsDeps {
  readonly service: Pick<Service, 'shard' | 'isMapped' | 'leaderHint'>
  readonly audit: Pick<AuditLog, 'logRefusal'>
  readonly overloads: OverloadCounts
  readonly watches: Pick<Watches, 'counts' | 'trackConnection'>
}

type OpenWatchRequest = Extract<WatchRequest, { type: 'watch' }>

class ServerWatchStream implements Watcher {
  readonly id: number
  readonly group: GroupId
  readonly filter: WatchFilter
  readonly readsLongKeys: boolean
  readonly origin: WatchOrigin
  readonly shard: ServedShard
  readonly #owner: WatchRequests
  credit: number
  hasEnded = false

  constructor(
    { stream, group, filter, origin, credit }: OpenWatchRequest,
    shard: ServedShard,
    owner: WatchRequests,
  ) {
    this.id = stream
    this.group = group
    this.filter = filter
    this.readsLongKeys = owner.readsLongKeys
    this.origin = origin
    this.shard = shard
    this.#owner = owner
    this.credit = Math.min(credit, STREAM_CREDIT_BYTES)
  }

  begun(head: WatchProgress, served: Uint8Array | null): void {
    this.#owner.outbox.send({ type: 'begun', stream: this.id, head, served })
  }

  deliver(batch: RecordBatch): void {
    if (!this.hasEnded) this.#owner.deliver(this, batch)
  }

  end(why: WatchEnd): void {
    if (!this.hasEnded) this.#owner.end(this, why)
  }
}

export class WatchRequests {
  /** Whether the client announced `FEATURE_LONG_KEYS`. */
  readsLongKeys = false
  readonly outbox: Pick<ReplyOutbox, 'send' | 'sendBytes'>
  readonly #connection: Connection
  readonly #deps: WatchRequestsDeps
  readonly #streams = new Map<number, ServerWatchStream>()

  constructor(connection: Connection, outbox: WatchRequests['outbox'], deps: WatchRequestsDeps) {
    this.#connection = connection
    this.outbox = outbox
    this.#deps = deps
  }

  get isIdle(): boolean {
    return this.#streams.size === 0
  }

  receive(request: WatchRequest, caller: Caller): void {
    const known = this.#streams.get(request.stream)
    if (known !== undefined) this.#forget(known)
    if (request.type === 'unwatch') return
    const { service, watches } = this.#deps
    const { group } = request
    const refuse = (why: WatchEnd): void => this.#ended(request.stream, group, why)
    if (!this.#allows(caller, request.filter)) return refuse('NOT_ALLOWED')
    const shard = service.shard(group)
    if (shard === null) return refuse(service.isMapped(group) ? 'NOT_LEADER' : 'WRONG_SHARD')
    if (watches.counts.streams >= limits.watchStreams) return refuse('full')
    const stream = new ServerWatchStream(request, shard, this)
    this.#streams.set(stream.id, stream)
    watches.counts.streams += 1
    watches.trackConnection(this, true)
    const answers = (): void => (stream.hasEnded ? undefined : shard.watch.join(stream))
    shard.read({ keys: [], answers, refused: (code) => stream.end(code) }, null)
  }

  /** Ends the streams that the caller's token no longer allows. */
  checkAccess(caller: Caller): void {
    for (const stream of this.#streams.values())
      if (!this.#allows(caller, stream.filter)) stream.end('NOT_ALLOWED')
  }

  close(): void {
    for (const stream of this.#streams.values()) this.#forget(stream)
  }

  /**
   * Reports each watched shard's progress to the client. Otherwise the cursor of a rarely changing prefix would fall out of a busy shard's
   * window of recent changes.
   */
  tick(): void {
    const shards = new Map<GroupId, WatchProgress & { group: GroupId }>()
    for (const { group, shard } of this.#streams.values()) {
      const delivered = shards.has(group) ? null : shard.watch.delivered
      if (delivered !== null) shards.set(group, { group, ...delivered })
    }
    this.outbox.send({ type: 'progress', shards: [...shards.values()] })
  }

  deliver(stream: ServerWatchStream, { bytes, changes }: RecordBatch): void {
    if (stream.credit <= 0) return stream.end('more')
    if (this.#connection.bufferedBytes > UNREAD_BYTES) return stream.end('slow_client')
    stream.credit -= bytes.length
    this.#deps.watches.counts.changes += changes
    this.outbox.sendBytes(watchBatchFrame(stream.id, bytes))
  }

  end(stream: ServerWatchStream, why: WatchEnd): void {
    this.#forget(stream)
    if (why === 'gap') this.#deps.watches.counts.gaps += 1
    this.#ended(stream.id, stream.group, why)
  }

  /** The frame carries no overload reason, because clients silently retry after `OVERLOADED`, and `full` is already specific. */
  #ended(stream: number, group: GroupId, end: WatchEnd): void {
    if (end === 'full') this.#deps.overloads.add('watch_limit')
    if (isOverloadReason(end)) this.#deps.overloads.add(end)
    const why = isOverloadReason(end) ? 'OVERLOADED' : end
    this.outbox.send({ type: 'ended', stream, why, leader: this.#deps.service.leaderHint(group) })
  }

  #forget(stream: ServerWatchStream): void {
    const { watches } = this.#deps
    stream.hasEnded = true
    stream.shard.watch.leave(stream)
    this.#streams.delete(stream.id)
    watches.counts.streams -= 1
    if (this.isIdle) watches.trackConnection(this, false)
  }

  #allows(caller: Caller, { key, isPrefix }: WatchFilter): boolean {
    if (isPrefix ? mayReadPrefix(caller, key) : mayRead(caller, [key])) return true
    const from = this.#connection.remote
    this.#deps.audit.logRefusal({ code: 'right_refused', by: caller.name, from, right: 'read' })
    return false
  }
}
