// XREAD. With BLOCK it tries once here, and the Redis port does the waiting.
import { programLimits } from '@quorate/protocol'
import { NestedMapReply, NULL_ARRAY } from '../../reply.ts'
import { Collection } from '../collection.ts'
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

const replyBytesOf = ([id, fields]: StreamEntry): number =>
  fields.reduce((sum, { length }) => sum + VALUE_BYTES + length, 3 * VALUE_BYTES + id.length)

/**
 * Takes entries for as long as they fit into one reply and one command. A reader that is far behind would otherwise get an error at every
 * attempt, and never advance.
 */
class PartialRead {
  readonly #host: CollectionHost
  #bytesLeft = programLimits.replyBytes - ENVELOPE_BYTES
  #isFull = false
  #isEmpty = true

  constructor(host: CollectionHost) {
    this.#host = host
  }

  /** Returns the first entries with the ranks `[from, to)`. */
  take(stream: Stream, key: Buffer, from: number, to: number): StreamEntry[] {
    const entries: StreamEntry[] = []
    if (from < to) this.#bytesLeft -= 2 * VALUE_BYTES + key.length
    while (!this.#isFull && from + entries.length < to) {
      // A leader fetches all pages of a pass together, so ask for no more entries than are likely to fit.
      const likely = 1 + Math.floor(Math.max(0, this.#bytesLeft) / stream.collection.memberBytes)
      const start = from + entries.length
      stream.forEachWhile(start, Math.min(to, start + Math.min(likely, PASS_ENTRIES)), (entry) => {
        this.#bytesLeft -= replyBytesOf(entry)
        // An entry that exceeds a reply by itself makes the program too large, and a large program then returns it.
        if (this.#bytesLeft >= 0 || this.#isEmpty) entries.push(entry)
        this.#isEmpty = false
        this.#isFull = this.#bytesLeft < 0 || this.#host.isNearLimit
        return !this.#isFull
      })
    }
    return entries
  }
}

export const readStreams: Handler = (args, host) => {
  const { keys, ids, count, timeoutMs } = parseStreamRead(args)
  if (timeoutMs !== null && host.isInScript)
    refuse('ERR xread command is not allowed with BLOCK option from scripts')
  // Find all positions first, so that a wrong argument is an error even if the earlier streams fill the reply.
  const ranges = readAll([...keys.entries()], ([index, key]) => {
    const stream = new Stream(Collection.open(host, key, 'stream'))
    const after = textOf(ids[index])
    if (after === '>')
      refuse(
        'ERR The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.',
      )
    const from = after === '$' ? stream.tree.length : stream.rankOf(parseId(after) + 1n)
    return { key, stream, from, to: Math.min(from + count, stream.tree.length) }
  })
  // A script may conclude from a short reply that it has seen the whole stream, so it gets all entries or an error.
  const partial = host.isInScript ? null : new PartialRead(host)
  const streams = readAll(ranges, ({ key, stream, from, to }): [Buffer, StreamEntry[]] => [
    key,
    partial === null ? stream.slice(from, to) : partial.take(stream, key, from, to),
  ]).filter(([, entries]) => entries.length > 0)
  return streams.length === 0 ? NULL_ARRAY : new NestedMapReply(streams)
}
