// The streams of one watch as one sequence, in which the changes of each key keep their order while its slot moves (rule 29;
// docs/internals/watch.md, "Moves of slots").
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
  /** The log time at which it was sent. */
  readonly t: number
}

export class MergedStreams {
  readonly cursorLog: CursorLog = new CursorLog()
  readonly #deps: StreamDeps
  readonly #owner: StreamOwner
  /** A watch of one slot follows the slot; any other has a stream from every shard. */
  readonly #slot: number | null
  readonly #streams = new Map<GroupId, ShardStream>()
  /** The streams that have something to take, in the order of their turns. */
  readonly #due = new Set<ShardStream>()
  /** The stream of the last record. Its batch is finished first, so that nothing comes between the changes of a `transact`. */
  #activeStream: ShardStream | null = null
  #batchesTaken = 0
  /** The map that the streams fit; null if they may not. */
  #followed: ShardMap | null = null
  readonly #retired = new Set<GroupId>()
  /** Streams have come or gone since the trail was last reset. */
  #haveStreamsChanged = true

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

  /** True between two batches, and so never within a `transact`. */
  get isBetweenBatches(): boolean {
    return this.#activeStream?.next === undefined
  }

  /** True if `take` returns a change of the same batch as the last record. */
  get hasChangeInBatch(): boolean {
    const next = this.#activeStream?.next
    return next !== undefined && 'key' in next
  }

  /** True for a shard that is newer than the map, and will have a stream. */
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
   * Adds the shards that are new in the map, and drops those that are retired. If a retired shard had changes that were not taken, the
   * arrival of their slots at another shard shows it. Returns false if no stream is left.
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

  /** Takes the next record that may be told. Returns null if there is none yet, and `gap` if the order cannot be kept. */
  take(): MergedRecord | 'gap' | null {
    const taken = this.#activeStream === null ? null : this.#takeFrom(this.#activeStream)
    if (taken !== null) return taken
    this.#activeStream = null
    // The end of one stream's batch may be what another stream waits for.
    for (let before = -1; before !== this.#batchesTaken;) {
      before = this.#batchesTaken
      for (const stream of this.#due) {
        const next = this.#takeFrom(stream)
        if (next !== null) return next
      }
    }
    return null
  }

  /** Returns null at the end of a batch, which passes the turn on, and at an arrival that has to wait. */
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

  /** Slots may arrive once their source has told all that happened to them there, including their own arrival there. */
  #canProceed({ group, next }: ShardStream): boolean {
    if (next?.type !== 'arrived' || next.other === group) return true
    const source = this.#streams.get(next.other)
    if (source === undefined) return false
    if (source.version > next.sourceVersion) return true
    // An arrival takes no version. A step of this move, or of a later one, shows that the source is past the arrival of these slots.
    const ahead = source.next?.type === 'arrived' ? source.next : source
    return ahead.version >= next.sourceVersion && Math.max(ahead.move, source.move) >= next.move
  }

  /** Returns `gap` if the source will never tell what the arrival waits for. */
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
      if (!this.#streams.has(other)) this.#deps.links.refresh.request()
    } else if (type === 'arrived') {
      for (const former of this.#streams.values()) if (former !== stream) this.#drop(former)
    } else {
      // The source keeps its stream until the slot has arrived, as the move may be undone.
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

  /** Makes the trail show where the streams are. */
  #recordCursor(advanced: ShardStream | null): void {
    if (this.#haveStreamsChanged) this.cursorLog.reset(this.all.map(({ cursor }) => cursor))
    else if (advanced !== null) this.cursorLog.step(advanced.cursor)
    this.#haveStreamsChanged = false
  }
}

export const shardsIn = ({ groups }: ShardMap): GroupId[] =>
  groups.flatMap(({ group }) => (group === 0 ? [] : group))
