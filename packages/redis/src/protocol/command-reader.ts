// Reads the commands that Redis clients send: arrays of texts, as all clients write them, and lines, as people type them. Anything else
// ends the connection, in Redis's own words.
import { isBinaryStart, isHttpRequest } from './http-request.ts'

/** Bytes of all arguments of one command, with their frames. A command that is longer is refused when it says so, before it has come. */
export const COMMAND_BYTES_MAX = 4_194_304
/** Arguments of one command, as Redis has it. */
export const ARGUMENTS_MAX = 1_048_576
/** Limits of one command. */
export interface CommandLimits {
  readonly arguments: number
  /** Bytes of one argument. */
  readonly bytes: number
  /** Begins the reason of a refusal. */
  readonly errorPrefix: string
}

export const defaultLimits: CommandLimits = {
  arguments: ARGUMENTS_MAX,
  bytes: COMMAND_BYTES_MAX,
  errorPrefix: 'invalid',
}
/** Limits for clients without a token: enough for AUTH and HELLO, and too little to fill memory. */
export const unauthenticatedLimits: CommandLimits = {
  arguments: 10,
  bytes: 16_384,
  errorPrefix: 'unauthenticated',
}

/** Bytes of a line: a typed command, or a length. */
const LINE_BYTES_MAX = 65_536
const EMPTY_BUFFER = Buffer.alloc(0)

const [CR, LF, ARRAY, BULK, ZERO] = [0x0d, 0x0a, 0x2a, 0x24, 0x30]
/** Digits of the longest length within the limits. */
const DIGITS_MAX = 7
/** Up to this length a loop copies faster than a call of `Buffer.copy`. */
const SHORT_BYTES = 48

/**
 * The other side does not speak the protocol, or asks for too much. The message is the answer. Nothing that comes after it can be
 * understood.
 */
export class RedisProtocolError extends Error {}

/** The other side speaks HTTP. Nothing that it sent is a command, also if it looks like one. */
export class WebRequestError extends RedisProtocolError {}

const fail = (reason: string): never => {
  throw new RedisProtocolError(`Protocol error: ${reason}`)
}

export class CommandReader {
  /** Bytes that have come and were not read yet lie between `#from` and `#to`. An idle connection keeps none. */
  #bytes: Buffer = EMPTY_BUFFER
  /** False for the bytes of the newest chunk, which belong to whoever pushed it. */
  #isOwn = false
  #from = 0
  #to = 0
  /** Up to where no end of a line was found. */
  #searched = 0
  /** Arguments of the command that is being read; null between two commands. */
  #arguments: Buffer[] | null = null
  /** Arguments that are still to come. */
  #left = 0
  /** Length of the next argument; null before it has come. */
  #length: number | null = null
  #commandBytes = 0
  /** The length of the line that `#number` has read last. */
  #lineBytes = 0

  /** The bytes that have come and belong to no argument yet. */
  get unreadBytes(): number {
    return this.#to - this.#from
  }

  /** Takes bytes that nobody changes afterwards. */
  push(chunk: Buffer): void {
    if (this.#from === this.#to) {
      this.#bytes = chunk
      this.#isOwn = false
      this.#from = this.#searched = 0
      this.#to = chunk.length
      return
    }
    this.#ensureCapacity(chunk.length)
    this.#bytes.set(chunk, this.#to)
    this.#to += chunk.length
  }

  /**
   * Returns the next command, its name first, in bytes of its own; null while it has not come to its end. Commands without a name are
   * skipped, as Redis does.
   * @throws RedisProtocolError
   */
  next(limits: CommandLimits = defaultLimits): Buffer[] | null {
    for (;;) {
      const command = this.#arguments === null ? this.#begin(limits) : this.#continue(limits)
      if (command === null || command.length > 0) return command
    }
  }

  /** Returns an empty command for one that has no name, or has only begun. */
  #begin(limits: CommandLimits): Buffer[] | null {
    if (this.#from === this.#to) return null
    const first = this.#bytes[this.#from] ?? 0
    if (first !== ARRAY) {
      if (isBinaryStart(first)) fail('expected a command; is the client using TLS on a non-TLS port?')
      const line = this.#line(LF, 'too big inline request')
      return line === null ? null : parseInlineCommand(line.at(-1) === CR ? line.subarray(0, -1) : line)
    }
    const count = this.#number('too big mbulk count string', 'invalid multibulk length')
    if (count === null) return null
    if (count > limits.arguments) fail(`${limits.errorPrefix} multibulk length`)
    if (count > 0) {
      this.#arguments = []
      this.#left = count
      this.#commandBytes = this.#lineBytes
    }
    return []
  }

  #continue(limits: CommandLimits): Buffer[] | null {
    const found = this.#arguments ?? []
    while (this.#left > 0) {
      this.#length ??= this.#bulkLength(limits)
      const length = this.#length
      if (length === null || this.#to - this.#from < length + 2) return null
      found.push(copyOf(this.#bytes, this.#from, length))
      this.#skip(length + 2)
      this.#length = null
      this.#left -= 1
    }
    this.#arguments = null
    return found
  }

  #bulkLength(limits: CommandLimits): number | null {
    if (this.#from === this.#to) return null
    const first = this.#bytes[this.#from] ?? 0
    if (first !== BULK) fail(`expected '$', got '${shown(first)}'`)
    const length = this.#number('too big bulk count string', 'invalid bulk length')
    if (length === null) return null
    this.#commandBytes += length + this.#lineBytes
    if (length < 0 || this.#commandBytes > COMMAND_BYTES_MAX) fail('invalid bulk length')
    if (length > limits.bytes) fail(`${limits.errorPrefix} bulk length`)
    return length
  }

  /** Reads a line with a number behind its first byte; null before all of it has come. The usual line is read in place. */
  #number(tooLong: string, invalid: string): number | null {
    const bytes = this.#bytes
    const first = this.#from + 1
    const end = Math.min(first + DIGITS_MAX, this.#to)
    let number = 0
    let at = first
    for (; at < end; at += 1) {
      const digit = (bytes[at] ?? 0) - ZERO
      if (digit < 0 || digit > 9) break
      number = 10 * number + digit
    }
    const isUsual = at === first + 1 || (at > first && bytes[first] !== ZERO)
    if (isUsual && at + 2 <= this.#to && bytes[at] === CR) {
      this.#lineBytes = at - this.#from
      this.#skip(this.#lineBytes + 2)
      return number
    }
    const line = this.#line(CR, tooLong)
    if (line === null) return null
    this.#lineBytes = line.length
    return numberIn(line) ?? fail(invalid)
  }

  /**
   * Returns the bytes before `end`, and goes on behind it and, after CR, behind the byte that follows; null before all of them have come.
   */
  #line(end: number, tooLong: string): Buffer | null {
    const at = this.#bytes.subarray(0, this.#to).indexOf(end, Math.max(this.#from, this.#searched))
    const length = (at === -1 ? this.#to : at) - this.#from
    if (length > LINE_BYTES_MAX) fail(tooLong)
    const next = at + (end === CR ? 2 : 1)
    if (at === -1 || next > this.#to) {
      this.#searched = at === -1 ? this.#to : at
      return null
    }
    const line = this.#bytes.subarray(this.#from, at)
    this.#skip(next - this.#from)
    return line
  }

  #skip(count: number): void {
    this.#from += count
    this.#searched = this.#from
    if (this.#from === this.#to) this.#bytes = EMPTY_BUFFER
  }

  /** Moves what is left to the front, into more room if it needs that: twice as much each time, as a long value comes in many pieces. */
  #ensureCapacity(count: number): void {
    const left = this.#to - this.#from
    if (this.#isOwn && this.#to + count <= this.#bytes.length) return
    const isWide = this.#isOwn && 2 * (left + count) <= this.#bytes.length
    const target = isWide ? this.#bytes : Buffer.allocUnsafe(2 * (left + count))
    this.#bytes.copy(target, 0, this.#from, this.#to)
    this.#bytes = target
    this.#isOwn = true
    this.#searched -= this.#from
    this.#from = 0
    this.#to = left
  }
}

function copyOf(bytes: Buffer, from: number, length: number): Buffer {
  const copy = Buffer.allocUnsafe(length)
  if (length > SHORT_BYTES) bytes.copy(copy, 0, from, from + length)
  else for (let at = 0; at < length; at += 1) copy[at] = bytes[from + at] ?? 0
  return copy
}

/** Returns the number behind the first byte; null for anything that Redis does not take for one. */
function numberIn(line: Buffer): number | null {
  const text = line.toString('latin1', 1)
  return /^(?:0|-?[1-9]\d{0,15})$/.test(text) ? Number(text) : null
}

const shown = (byte: number): string => (byte > 0x1f && byte < 0x7f ? String.fromCodePoint(byte) : '?')

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\u0007' }

const SPACES = /[ \t-\r]*/y
/** One word of a typed command: it may end with a part in quotes, behind which comes a space. `"` knows escapes, `'` only its own. */
const WORD =
  /([^ \t\n\r"']*)(?:(?:"((?:\\[^]|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')(?=[ \t-\r]|$)|(?=[ \t\n\r]|$))/y

/** Splits a typed command as Redis does. */
function parseInlineCommand(line: Buffer): Buffer[] {
  // Each byte is one character here, so that any byte can be typed but the one that ends a text in C.
  const typed = line.toString('latin1')
  if (isHttpRequest(typed)) throw new WebRequestError('received an HTTP request')
  const [text = ''] = typed.split('\0', 1)
  const argv: Buffer[] = []
  for (let at = endOf(SPACES, text, 0); at < text.length; at = endOf(SPACES, text, WORD.lastIndex)) {
    WORD.lastIndex = at
    const [, bare = '', double = '', single = ''] = WORD.exec(text) ?? fail('unbalanced quotes in request')
    const plain = double.replaceAll(/\\(?:x([\dA-Fa-f]{2})|([^]))/g, unescaped)
    argv.push(Buffer.from(bare + plain + single.replaceAll("\\'", "'"), 'latin1'))
  }
  return argv
}

function endOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from
  pattern.exec(text)
  return pattern.lastIndex
}

const unescaped = (_: string, hex: string | undefined, letter: string = ''): string =>
  hex === undefined ? (ESCAPES[letter] ?? letter) : String.fromCodePoint(Number.parseInt(hex, 16))
