// Merges the shard streams of one watch into a single sequence, which preserves the order of each key's changes across slot moves (rule 29;
// docs/internals/watch.md, "Moves of slots").
//
// The shards' logs name only the number of a move, not its other shard. Each node remembers the shards of the moves that it has seen; an
// arrival from an unknown source is a gap.
import {
  type GroupId,
  type ShardMap,
  slotOfFilter,
  type WatchedChange,
  type WatchedMove,
} from '@quorate/protocol'
import { CursorLog, type ShardCursor } from './cursor.ts'
import { ShardStream, type StreamOwner, type StreamDeps } from './shard-stream.ts'

export interface MergedRecord {
  readonly record: WatchedChange | WatchedMove
  /** The log time at which the record was sent. */
  readonly t: number
}

export class MergedStreams {
  readonly cursorLog: CursorLog = new CursorLog()
  readonly #deps: StreamDeps
  readonly #owner: StreamOwner
  /** The slot of a single-slot watch, which follows that slot from shard to shard. Null if the watch has a stream from every shard. */
  readonly #slot: number | null
  readonly #streams = new Map<GroupId, ShardStream>()
  /** The streams with buffered batches, in round-robin order. */
  readonly #due = new Set<ShardStream>()
  /** The stream that supplied the last record. Its batch is drained first, so that the changes of a `transact` stay together. */
  #activeStream: ShardStream | null = null
  #batchesTaken = 0
  /** The shard map that the set of streams is known to match; null if `follow` has to check again. */
  #followed: ShardMap | null = null
  readonly #retired = new Set<GroupId>()
  /** Whether streams were added or removed since `cursorLog` was last reset. */
  #haveStreamsChanged = true
  /** The last move to or from a shard without a stream. A map from before that move does not have the shard. */
  #epochNeeded = 0

  constructor(shards: readonly ShardCursor[], deps: StreamDeps, owner: StreamOwner) {
    this.#deps = deps
    this.#owner = owner
    this.#slot = slotOfFilter(owner.filter)
    for (const shard of shards) this.#add(shard)
    this.#recordCursor(null)
  }

  get all(): ShardStream[] {
    return [...this.#streams.values()]
  }

  /** True if every shard that may have changes for the watch is sending them. */
  get isConnected(): boolean {
    return this.#deps.topology.epoch >= this.#epochNeeded && this.all.every(({ isConnected }) => isConnected)
  }

  /** True between two batches, and so never within a `transact`. */
  get isBetweenBatches(): boolean {
    return this.#activeStream?.next === undefined
  }

  /** True if `take` returns a change of the same batch as the last record. */
  get hasChangeInBatch(): boolean {
    const next = this.#activeStream?.next
    return next !== undefined && 'key' in next
  }

  /** Whether the shard still needs a stream, because it is not in the client's map yet. */
  awaits(group: GroupId): boolean {
    return this.#slot === null && !this.#streams.has(group) && !this.#retired.has(group)
  }

  streamUpdated(stream: ShardStream): void {
    if (!stream.isEmpty) this.#due.add(stream)
  }

  stop(): void {
    for (const stream of this.#streams.values()) stream.stop()
  }

  /**
   * Adds streams for the map's new shards, and drops the streams of retired shards. Returns false if no stream remains.
   *
   * Dropping a stream is safe: any changes that it missed are detected when its slots arrive at another shard.
   */
  follow(map: ShardMap): boolean {
    if (map === this.#followed) return true
    const mapped = new Set(shardsIn(map))
    const retired = this.all.filter(({ group, knownAt }) => map.epoch >= knownAt && !mapped.has(group))
    for (const stream of retired.filter(({ isEmpty }) => isEmpty)) {
      this.#retired.add(stream.group)
      this.#drop(stream)
    }
    for (const group of this.#slot === null ? mapped : [])
      if (!this.#streams.has(group)) this.#add({ group, knownAt: map.epoch, origin: { type: 'birth' } })
    this.#recordCursor(null)
    if (retired.length === 0) this.#followed = map
    return this.#streams.size > 0
  }

  /** Takes the next record that may be emitted. Returns null if there is none yet, and `gap` if the order cannot be preserved. */
  take(): MergedRecord | 'gap' | null {
    const taken = this.#activeStream === null ? null : this.#takeFrom(this.#activeStream)
    if (taken !== null) return taken
    this.#activeStream = null
    // Repeat while batches complete, because finishing one stream's batch may unblock another stream.
    for (let before = -1; before !== this.#batchesTaken;) {
      before = this.#batchesTaken
      for (const stream of this.#due) {
        const next = this.#takeFrom(stream)
        if (next !== null) return next
      }
    }
    return null
  }

  /**
   * Takes the stream's next record. Returns null in two cases:
   * - The batch has ended, so the next stream gets its turn.
   * - The record announces slots from another shard, whose stream must catch up first.
   */
  #takeFrom(stream: ShardStream): MergedRecord | 'gap' | null {
    const { next: record, t } = stream
    if (record?.type === 'arrived' && !this.#canProceed(stream)) return this.#waitFor(record)
    if (record?.type === 'left' && record.other === 0 && this.#slot !== null) return 'gap'
    stream.take()
    if (record === undefined) {
      this.#batchesTaken += 1
      this.#due.delete(stream)
      this.streamUpdated(stream)
    } else if ('slots' in record) this.#moved(stream, record)
    this.#recordCursor(stream)
    if (record === undefined) return null
    this.#activeStream = stream
    return { record, t }
  }

  /**
   * Whether the stream's next record may be consumed. A record that announces moved slots must wait until the source shard's stream has
   * delivered everything about them, including any earlier move into that shard.
   */
  #canProceed({ group, next }: ShardStream): boolean {
    if (next?.type !== 'arrived' || next.other === group) return true
    const source = this.#streams.get(next.other)
    if (source === undefined) return false
    if (source.version > next.sourceVersion) return true
    // Comparing versions is not enough, because receiving slots does not increment a shard's version. The source stream must also have
    // reached this move's number, which proves that it has passed any earlier move of these slots into the source shard.
    const ahead = source.next?.type === 'arrived' ? source.next : source
    return ahead.version >= next.sourceVersion && Math.max(ahead.move, source.move) >= next.move
  }

  /**
   * Called when slots have moved in but their source shard's stream has not caught up. Returns `gap` if that stream will never deliver the
   * preceding changes, or null to keep waiting.
   */
  #waitFor({ other, move }: WatchedMove): 'gap' | null {
    const { topology, links } = this.#deps
    if (other === 0) return 'gap'
    if (this.#streams.has(other) || topology.map?.groups.some(({ group }) => group === other) === true)
      return null
    if (topology.epoch >= move) return 'gap'
    links.refresh.request()
    return null
  }

  #moved(stream: ShardStream, { type, other, move }: WatchedMove): void {
    if (this.#slot === null) {
      if (this.#streams.has(other)) return
      this.#epochNeeded = Math.max(this.#epochNeeded, move)
      this.#deps.links.refresh.request()
    } else if (type === 'arrived') {
      for (const former of this.#streams.values()) if (former !== stream) this.#drop(former)
    } else {
      // Keep the source's stream open until the slot has arrived, because the move may be undone.
      this.#add({ group: other, knownAt: move, origin: { type: 'arrival', move } })
    }
  }

  #add(shard: ShardCursor): void {
    const former = this.#streams.get(shard.group)
    if (former !== undefined) this.#drop(former)
    this.#streams.set(shard.group, new ShardStream(shard, this.#deps, this.#owner))
    this.#followed = null
    this.#haveStreamsChanged = true
  }

  #drop(stream: ShardStream): void {
    stream.stop()
    this.#streams.delete(stream.group)
    this.#due.delete(stream)
    if (this.#activeStream === stream) this.#activeStream = null
    this.#haveStreamsChanged = true
  }

  /** Records the streams' current positions in `cursorLog`. */
  #recordCursor(advanced: ShardStream | null): void {
    if (this.#haveStreamsChanged) this.cursorLog.reset(this.all.map(({ cursor }) => cursor))
    else if (advanced !== null) this.cursorLog.step(advanced.cursor)
    this.#haveStreamsChanged = false
  }
}

export const shardsIn = ({ groups }: ShardMap): GroupId[] =>
  groups.flatMap(({ group }) => (group === 0 ? [] : group))
