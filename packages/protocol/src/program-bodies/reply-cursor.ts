// Reads an encoded program reply one value at a time, for a reply that is too long to decode in one step.
import { replyTags as tags } from './reply-tags.ts'
import type { Reply } from './reply.ts'
import { ProgramReader, readList } from './fields.ts'
import { type PublishedMessage, readMessage, readReply, programReplyTypes } from './program-reply.ts'

export type AggregateKind = 'array' | 'set' | 'map' | 'nestedMap' | 'pairs'

const kinds: (AggregateKind | 'bulk' | 'double' | undefined)[] = []
for (const kind of ['array', 'set', 'map', 'nestedMap', 'pairs', 'bulk', 'double'] as const)
  kinds[tags[kind]] = kind

/** Every method may throw a BadFrameError. */
export class ReplyCursor {
  readonly #bytes: Uint8Array
  readonly #reader: ProgramReader
  /** The number of commands that ran, or null if the reply has another type than `ran`. */
  readonly replyCount: number | null

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
    this.#reader = new ProgramReader(bytes)
    this.replyCount = programReplyTypes[this.#reader.u8()] === 'ran' ? this.#reader.u32() : null
  }

  /** Returns the kind of the next value without consuming it. Only `value` reads the kind `other`. */
  peek(): AggregateKind | 'bulk' | 'double' | 'other' {
    return kinds[this.#bytes[this.#reader.offset] ?? tags.null] ?? 'other'
  }

  /** Consumes a tag, and returns the number of bytes of a bulk string or double, or of values in an aggregate. A pair is two values. */
  header(): number {
    this.#reader.u8()
    return this.#reader.u32()
  }

  /** Consumes the text after a header, and returns its offset in the bytes. */
  skip(length: number): number {
    return this.#reader.skip(length)
  }

  /** Decodes the next value whole. */
  value(): Reply {
    return readReply(this.#reader)
  }

  /** Call this after the last reply. */
  messages(): PublishedMessage[] {
    return readList(this.#reader, readMessage)
  }
}
