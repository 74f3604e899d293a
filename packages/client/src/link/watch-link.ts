// The watch streams on one connection (docs/internals/watch.md, "In the client").
//
// Every second, a node reports the progress of its shards to each connection. That keeps the position of a quiet prefix inside the
// window, and shows that the node is alive (`SilenceDetector`). A leader that loses its quorum steps down, and ends its streams.
import {
  encodeClientFrame,
  type ErrorCode,
  type GroupId,
  type StreamEnd,
  type WatchNotice,
  type WatchProgress,
  type WatchRequest,
} from '@quorate/protocol'
import type { FrameChannel } from './frame-channel.ts'

export type StreamSpec = Omit<Extract<WatchRequest, { type: 'watch' }>, 'type' | 'stream'>

/** Receives the events of one stream. `ended` is always the last call. */
export interface StreamListener {
  begun(head: WatchProgress, served: Uint8Array | null): void
  changes(notice: Extract<WatchNotice, { type: 'changes' }>): void
  progress(upTo: WatchProgress): void
  ended(why: StreamEnd, leader: string | null): void
}

interface OpenStream {
  readonly spec: StreamSpec
  readonly listener: StreamListener
  hasBegun: boolean
  /** The link's last request id when the stream was opened; Infinity once the stream has had changes or progress. */
  waitingAfterId: number
}

export class WatchLink {
  readonly #wire: FrameChannel
  readonly #streams = new Map<number, OpenStream>()
  #lastStream = 0
  #isWelcomed = false

  constructor(wire: FrameChannel) {
    this.#wire = wire
  }

  get isEmpty(): boolean {
    return this.#streams.size === 0
  }

  get waitingAfterId(): number {
    return [...this.#streams.values()].reduce((id, stream) => Math.min(id, stream.waitingAfterId), Infinity)
  }

  get specs(): StreamSpec[] {
    return [...this.#streams.values()].map(({ spec }) => spec)
  }

  /**
   * Requests a stream as soon as the connection is ready. Returns a function that closes the stream, after which the listener is not called
   * again.
   */
  open(spec: StreamSpec, listener: StreamListener): () => void {
    this.#lastStream += 1
    const stream = this.#lastStream
    this.#streams.set(stream, {
      spec,
      listener,
      hasBegun: false,
      waitingAfterId: this.#wire.lastRequestId,
    })
    if (this.#isWelcomed) this.#sendWatch(stream, spec)
    return () => void this.#unwatch(stream)
  }

  /** Ends a shard's streams at this silent node, because another node has answered as its leader. */
  redirect(group: GroupId, leader: string): void {
    for (const [stream, { spec }] of Array.from(this.#streams))
      if (spec.group === group) this.#unwatch(stream)?.listener.ended('NOT_LEADER', leader)
  }

  welcomed(): void {
    // A link that returns to service has sent its new streams already.
    if (this.#isWelcomed) return
    this.#isWelcomed = true
    for (const [stream, { spec }] of this.#streams) this.#sendWatch(stream, spec)
  }

  notice(notice: WatchNotice): void {
    if (notice.type === 'progress') return this.#progress(notice.shards)
    if (notice.type === 'ended') return this.#take(notice.stream)?.listener.ended(notice.why, notice.leader)
    const opened = this.#streams.get(notice.stream)
    if (opened === undefined) return
    if (notice.type === 'changes') opened.waitingAfterId = Infinity
    if (notice.type === 'changes') return opened.listener.changes(notice)
    opened.hasBegun = true
    opened.listener.begun(notice.head, notice.served)
  }

  /** Ends all streams, also at the node, because a link that drains stays open. */
  closed(code: ErrorCode): void {
    for (const stream of Array.from(this.#streams.keys()))
      this.#unwatch(stream)?.listener.ended(code === 'NOT_ALLOWED' ? code : 'CANNOT_CONNECT', null)
  }

  #sendWatch(stream: number, spec: StreamSpec): void {
    this.#wire.ask(encodeClientFrame({ type: 'watch', stream, ...spec }))
  }

  #unwatch(stream: number): OpenStream | undefined {
    const opened = this.#take(stream)
    if (opened !== undefined && this.#isWelcomed)
      this.#wire.send(encodeClientFrame({ type: 'unwatch', stream }))
    return opened
  }

  #progress(shards: readonly (WatchProgress & { readonly group: GroupId })[]): void {
    const byGroup = new Map(shards.map((shard) => [shard.group, shard]))
    for (const stream of this.#streams.values()) {
      const upTo = byGroup.get(stream.spec.group)
      if (!stream.hasBegun || upTo === undefined) continue
      stream.waitingAfterId = Infinity
      stream.listener.progress(upTo)
    }
  }

  #take(stream: number): OpenStream | undefined {
    const opened = this.#streams.get(stream)
    this.#streams.delete(stream)
    return opened
  }
}
