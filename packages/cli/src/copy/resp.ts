// The client's side of RESP2 for `quorate copy`. Keys and values are strings with one character for each byte, so they are binary-safe
// and can be compared with `===`.

export type Command = readonly string[]
/** Integers stay strings, because they have 64 bits. */
export type Reply = string | null | KeyError | readonly Reply[]

/** A failure that concerns one key, such as an error reply. The copy reports the key and goes on. */
export class KeyError extends Error {}

/** For `catch`: turns an error reply into null, but not a lost connection. */
export function nullForKeyError(error: unknown): null {
  if (error instanceof KeyError) return null
  throw error
}

export function encodeCommand(command: Command): string {
  let text = `*${command.length}\r\n`
  for (const argument of command) text += `$${argument.length}\r\n${argument}\r\n`
  return text
}

export const bytesOf = (binary: string): Buffer => Buffer.from(binary, 'latin1')
export const binaryOf = (text: string): string => Buffer.from(text).toString('latin1')
export const sizeOf = (words: readonly string[]): number => words.reduce((sum, word) => sum + word.length, 0)

export function textOf(reply: Reply | undefined): string {
  if (typeof reply === 'string') return reply
  throw reply instanceof KeyError ? reply : new KeyError('the server sent no string where one was expected')
}

export function listOf(reply: Reply | undefined): readonly Reply[] {
  if (Array.isArray(reply)) return reply
  throw reply instanceof KeyError ? reply : new KeyError('the server sent no array where one was expected')
}

export const textsOf = (reply: Reply | undefined): string[] => listOf(reply).map(textOf)

/** Splits a flat array such as `field, value, field, value`. */
export function pairsOf<Item>(items: readonly Item[]): [Item, Item][] {
  return Array.from({ length: items.length >> 1 }, (_, at) => items.slice(2 * at, 2 * at + 2) as [Item, Item])
}

const TYPES = '+-:$*'

/** Parses replies from chunks that may end anywhere. */
export class ReplyParser {
  #chunks: Buffer[] = []
  #bytes = 0
  /** Parsing resumes when this many bytes have arrived, so that a long string is joined only once. */
  #bytesNeeded = 0
  /** The incomplete arrays, outermost first. */
  readonly #open: { readonly items: Reply[]; readonly length: number }[] = []

  /** Returns the replies that the chunk completes. Throws if the bytes are not RESP2. */
  push(chunk: Buffer): Reply[] {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
    if (this.#bytes < this.#bytesNeeded) return []
    const bytes = this.#chunks.length === 1 ? chunk : Buffer.concat(this.#chunks)
    const replies: Reply[] = []
    this.#bytesNeeded = 0
    let at = 0
    while (at < bytes.length) {
      const next = this.#parseOne(bytes, at, replies)
      if (next === null) break
      at = next
    }
    this.#bytes = bytes.length - at
    this.#chunks = this.#bytes === 0 ? [] : [bytes.subarray(at)]
    return replies
  }

  /** Parses a scalar or the header of an array. Returns the offset after it, or null if it is incomplete. */
  #parseOne(bytes: Buffer, at: number, replies: Reply[]): number | null {
    const type = String.fromCodePoint(bytes[at] ?? 0)
    if (!TYPES.includes(type)) throw new Error('it does not speak the Redis protocol')
    const lineEnd = bytes.indexOf(0x0a, at)
    if (lineEnd === -1) return null
    const line = bytes.toString('latin1', at + 1, lineEnd - 1)
    const end = lineEnd + 1
    if (type !== '$' && type !== '*') {
      this.#complete(type === '-' ? new KeyError(line) : line, replies)
      return end
    }
    const length = Number(line)
    if (!Number.isSafeInteger(length)) throw new Error('it does not speak the Redis protocol')
    if (length < 0) this.#complete(null, replies)
    else if (type === '$') {
      if (end + length + 2 > bytes.length) {
        this.#bytesNeeded = end + length + 2 - at
        return null
      }
      this.#complete(bytes.toString('latin1', end, end + length), replies)
      return end + length + 2
    } else if (length === 0) this.#complete([], replies)
    else this.#open.push({ items: [], length })
    return end
  }

  #complete(reply: Reply, replies: Reply[]): void {
    const array = this.#open.at(-1)
    if (array === undefined) replies.push(reply)
    else if (array.items.push(reply) === array.length) {
      this.#open.pop()
      this.#complete(array.items, replies)
    }
  }
}
