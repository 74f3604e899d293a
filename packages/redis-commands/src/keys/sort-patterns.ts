// The patterns of SORT's options BY and GET, which name a string or a field of a hash for each member.
import { ErrorReply, isCollectionKey, keyKindOf } from '@quorate/protocol'
import { RedisHash } from '../collections/hash.ts'
import type { CollectionHost } from '../collections/host.ts'
import type { CommandContext } from '../command.ts'
import { sampleOf } from '../draft-entry.ts'
import type { DraftEntry } from '../draft.ts'
import { CommandError, CrossSlotError, valuesTooLarge, wrongKeyLength } from '../errors.ts'
import { REPLY_BYTES_MAX } from '../reply-size.ts'
import { stringOrNull } from '../strings/access.ts'

/** The member takes the place between `before` and `after`. */
interface KeyPattern {
  readonly before: Buffer
  readonly after: Buffer
  readonly field: Buffer | null
}

/** `member` stands for `#`, and `nothing` for any other pattern without a star. */
export type Pattern = KeyPattern | 'member' | 'nothing'

const ARROW = '->'
/** Covers building a key, and parsing or storing a value. */
const BYTES_PER_WORK = 256
const INVALID_KEY_WORK = 10

const leavesSlot = new ErrorReply(
  "CROSSSLOT A pattern of BY or GET names a key outside the slot of the sorted key. Put that key's {hash tag} into the pattern, or use the plain Redis port",
)

export function parsePattern(text: Buffer): Pattern {
  const star = text.indexOf('*')
  if (star < 0) return text.length === 1 && text.includes('#') ? 'member' : 'nothing'
  const before = text.subarray(0, star)
  const arrow = text.indexOf(ARROW, star)
  return arrow < 0 || arrow + ARROW.length === text.length
    ? { before, after: text.subarray(star + 1), field: null }
    : { before, after: text.subarray(star + 1, arrow), field: text.subarray(arrow + ARROW.length) }
}

/** Looks up the patterns of one command. */
export class PatternReader {
  readonly #context: CommandContext
  readonly #host: CollectionHost
  /** The size of all values so far. Many members can name one value, so the limit on the bytes that a program reads does not bound it. */
  #bytes = 0

  constructor(context: CommandContext, host: CollectionHost) {
    this.#context = context
    this.#host = host
  }

  /** Returns null if the key or the field is missing, or if the key has another type. */
  read(pattern: Pattern, member: Buffer): Buffer | null {
    const value = pattern === 'member' ? member : pattern === 'nothing' ? null : this.#lookUp(pattern, member)
    if (value === null) return null
    this.#bytes += value.length
    if (this.#bytes > REPLY_BYTES_MAX) throw new CommandError(valuesTooLarge)
    this.#host.charge(value.length / BYTES_PER_WORK)
    return value
  }

  #lookUp({ before, after, field }: KeyPattern, member: Buffer): Buffer | null {
    const host = this.#host
    const length = before.length + member.length + after.length
    if (length === 0) return null
    host.charge(length / BYTES_PER_WORK)
    const name = Buffer.concat([before, member, after], length)
    const key = host.keyOf(name)
    const entry = this.#entryAt(key)
    if (entry === null) return null
    // The kind also rules out the records of locks and tags, which hold no data of a client.
    if (keyKindOf(key, sampleOf(entry.value)) !== (field === null ? 'string' : 'hash')) return null
    if (field === null) return stringOrNull(this.#context, key, entry.value)
    return RedisHash.open(host, name).get(field)
  }

  /** A member is data, and may spell a key that no client can write. Such a key is missing, and does not fail the command. */
  #entryAt(key: Buffer): DraftEntry | null {
    if (isCollectionKey(key)) return null
    try {
      return this.#context.draft.get(key)
    } catch (error) {
      if (error instanceof CrossSlotError) throw new CrossSlotError(key, leavesSlot)
      if (!(error instanceof CommandError) || error.failure !== wrongKeyLength) throw error
      this.#host.charge(INVALID_KEY_WORK)
      return null
    }
  }
}
