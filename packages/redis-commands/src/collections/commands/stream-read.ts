// XREAD. With BLOCK it tries once here, and the Redis port does the waiting.
import { NestedMapReply, NULL_ARRAY, programLimits } from '@quorate/protocol'
import type { Handler } from '../command.ts'
import type { CollectionHost } from '../host.ts'
import { Stream, type StreamEntry } from '../stream.ts'
import { readAll } from '../tree/page-store.ts'
import { refuse } from './parsing.ts'
import { parseId, parseStreamRead, textOf } from './stream-arguments.ts'

/** A string or a list takes this much in the reply of a program, beside its content. */
const VALUE_BYTES = 5
/** The part of a program's reply that surrounds the reply of its only command. */
const ENVELOPE_BYTES = 15
/** The most entries that are looked at in one pass over the tree, which is charged in advance. */
const PASS_ENTRIES = 4_096
/** A read with COUNT takes this fraction of a large program's reply. Even a reply of empty strings then stays within the limit of values. */
const LARGE_REPLY_FRACTION = 1 / 5
/** The most entries for a read with COUNT. The shard's writes wait meanwhile, and a delivery also writes records for each entry. */
const LARGE_ENTRIES_MAX = { read: 100_000, deliver: 25_000 } as const
/** The room in a log entry for each delivered entry. Its records take less than half of it. */
const DELIVERY_BYTES = 256

const replyBytesOf = ([id, fields]: StreamEntry): number =>
  fields.reduce((sum, { length }) => sum + VALUE_BYTES + length, 3 * VALUE_BYTES + id.length)

/**
 * Takes entries for as long as they fit into one reply and one command. A reader that is far behind would otherwise get an error at every
 * attempt, and never advance.
 */
export class PartialRead {
  readonly #host: CollectionHost
  #bytesLeft: number
  /** Null if the read ends at the pages and work of an ordinary program instead. */
  #entriesLeft: number | null
  #isFull = false
  #isEmpty = true

  constructor(host: CollectionHost, replyBytes: number, entries: number | null = null) {
    this.#host = host
    this.#entriesLeft = entries
    this.#bytesLeft = replyBytes - ENVELOPE_BYTES
  }

  /** Returns the first entries with the ranks `[from, to)`. */
  take(stream: Stream, key: Buffer, from: number, to: number): StreamEntry[] {
    const entries: StreamEntry[] = []
    if (!this.#isFull && from < to)
      stream.expectEntries(Math.min(to - from, this.#bytesLeft / stream.collection.memberBytes))
    while (!this.#isFull && from + entries.length < to) {
      const start = from + entries.length
      stream.forEachWhile(start, Math.min(to, start + this.likelyCount(stream)), (entry) => {
        if (this.admit(entry, entries.length === 0 ? key : null)) entries.push(entry)
        return !this.#isFull
      })
    }
    return entries
  }

  /** A leader fetches all pages of a pass together, so a pass asks for no more entries than are likely to fit. */
  likelyCount({ collection }: Stream): number {
    return this.#isFull ? 1 : Math.min(PASS_ENTRIES, 1 + Math.floor(this.#bytesLeft / collection.memberBytes))
  }

  /** Returns false if the entry must wait for the next command. The first entry of a stream comes with the stream's key. */
  admit(entry: StreamEntry, key: Buffer | null): boolean {
    if (this.#isFull) return false
    this.#bytesLeft -= replyBytesOf(entry) + (key === null ? 0 : 2 * VALUE_BYTES + key.length)
    // An entry that exceeds a reply by itself makes the program too large, and a large program then returns it.
    const fits = this.#bytesLeft >= 0 || this.#isEmpty
    this.#isEmpty = false
    if (this.#entriesLeft !== null) this.#entriesLeft -= 1
    this.#isFull =
      this.#bytesLeft < 0 ||
      (this.#entriesLeft === null
        ? this.#host.isNearLimit
        : this.#entriesLeft <= 0 || this.#host.isNearLargeLimit)
    return fits
  }
}

/**
 * Returns null if the command must return all entries or fail. A script, or a reader that gives a COUNT, may conclude from a short reply
 * that it has seen the whole stream. A read with COUNT therefore fails as too large in an ordinary program, and is cut only in a large one.
 */
export function partialReadOf(
  host: CollectionHost,
  count: number,
  use: 'read' | 'deliver',
): PartialRead | null {
  if (host.isInScript) return null
  const replyBytes = use === 'read' ? programLimits.replyBytes : programLimits.storedReplyBytes
  if (count === Infinity) return new PartialRead(host, replyBytes)
  const large = host.largeLimits
  if (large === undefined) return null
  // A delivery stores its reply and its pending entries in one log entry, which is small on a node with little memory or disk.
  const entryBytes = use === 'read' ? Infinity : large.entryBytes
  const bytes = Math.max(replyBytes, Math.min(LARGE_REPLY_FRACTION * large.replyBytes, entryBytes / 3))
  return new PartialRead(
    host,
    bytes,
    Math.min(LARGE_ENTRIES_MAX[use], Math.floor(entryBytes / DELIVERY_BYTES)),
  )
}

/** Returns the rank at which a read begins: after an id, after the last entry for `$`, or at the last entry for `+`. */
function firstRankOf(stream: Stream, position: string): number {
  if (position === '>')
    refuse(
      'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
    )
  if (position === '$') return stream.tree.length
  return position === '+' ? Math.max(0, stream.tree.length - 1) : stream.rankOf(parseId(position) + 1n)
}

export const readStreams: Handler = (args, host) => {
  const { keys, ids, count } = parseStreamRead(args)
  // Find all positions first, so that a wrong argument is an error even if the earlier streams fill the reply.
  const ranges = readAll([...keys.entries()], ([index, key]) => {
    const stream = Stream.open(host, key)
    const from = firstRankOf(stream, textOf(ids[index]))
    return { key, stream, from, to: Math.min(from + count, stream.tree.length) }
  })
  const partial = partialReadOf(host, count, 'read')
  const streams = readAll(ranges, ({ key, stream, from, to }): [Buffer, StreamEntry[]] => [
    key,
    partial === null ? stream.slice(from, to) : partial.take(stream, key, from, to),
  ]).filter(([, entries]) => entries.length > 0)
  return streams.length === 0 ? NULL_ARRAY : new NestedMapReply(streams)
}
