// The client's side of RESP2 for `quorate copy`. Keys and values are strings with one character for each byte, so they are binary-safe
// and can be compared with `===`.

export type RespCommand = readonly string[]
/** Integers stay strings, because they have 64 bits. */
export type RespReply = string | null | KeyError | readonly RespReply[]

/** A failure that concerns one key, such as an error reply. The copy reports the key and goes on. */
export class KeyError extends Error {
  /** The first word of an error reply, such as NOPERM. Empty for a failure that the copy has found itself. */
  get code(): string {
    return /^[A-Z]+(?= |$)/.exec(this.message)?.[0] ?? ''
  }

  /** Tests the text of an error whose code is ERR, or that has none. Servers word their errors differently, so any other error is judged by its code alone. */
  isGeneric(text: RegExp): boolean {
    return (this.code === 'ERR' || this.code === '') && text.test(this.message)
  }
}

/** The key cannot be copied as it is, however often one tries. */
export class UnsupportedKey extends KeyError {}

/** Stands for a reply that was discarded while it arrived. */
export class ReplyTooLarge extends UnsupportedKey {
  readonly bytes: number

  constructor(bytes: number) {
    super(
      `the server sends ${bytes} bytes of it at once, which the copy does not hold in memory; split its largest members`,
    )
    this.bytes = bytes
  }
}

/** For `catch`: turns an error reply into null, but not a lost connection. */
export function nullForKeyError(error: unknown): null {
  if (error instanceof KeyError) return null
  throw error
}

/** Returns the failure of one key as a value, so that the other keys of a batch go on. */
export function orKeyError<Result>(work: () => Result): Result | KeyError {
  try {
    return work()
  } catch (error) {
    if (error instanceof KeyError) return error
    throw error
  }
}

export function encodeCommand(command: RespCommand): string {
  let text = `*${command.length}\r\n`
  for (const argument of command) text += `$${argument.length}\r\n${argument}\r\n`
  return text
}

export const bytesOf = (binary: string): Buffer => Buffer.from(binary, 'latin1')
export const binaryOf = (text: string): string => Buffer.from(text).toString('latin1')
export const sizeOf = (words: readonly string[]): number => words.reduce((sum, word) => sum + word.length, 0)

export function textOf(reply: RespReply | undefined): string {
  if (typeof reply === 'string') return reply
  throw reply instanceof KeyError ? reply : new KeyError('the server sent no string where one was expected')
}

export function listOf(reply: RespReply | undefined): readonly RespReply[] {
  if (Array.isArray(reply)) return reply
  throw reply instanceof KeyError ? reply : new KeyError('the server sent no array where one was expected')
}

export const textsOf = (reply: RespReply | undefined): string[] => listOf(reply).map(textOf)

/** Splits a flat array such as `field, value, field, value`. */
export function pairsOf<Item>(items: readonly Item[]): [Item, Item][] {
  return Array.from({ length: items.length >> 1 }, (_, at) => items.slice(2 * at, 2 * at + 2) as [Item, Item])
}
