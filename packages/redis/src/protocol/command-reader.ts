// Parses commands from Redis clients: arrays of bulk strings, which libraries send, and inline commands, which people type. Anything else
// closes the connection with the same error message as in Redis.
import { EMPTY_BUFFER } from '@quorate/redis-commands'
import { largeProgramLimits, SHARED_BYTES_MIN } from '@quorate/protocol'
import { InputBacklog } from './input-backlog.ts'
import { isBinaryStart, isHttpRequest } from './http-request.ts'
import { SHORT_BYTES } from './chunk-writer.ts'

/** A command of more than 4 MiB, including its framing, is *large*: its connection has to reserve memory for it. */
export const LARGE_COMMAND_BYTES = 4_194_304
/** The maximum number of arguments per command, including its name. */
export const ARGUMENTS_MAX = 1_048_576

/** Limits on the declared lengths. Beyond them, the connection ends. */
export interface CommandLimits {
  readonly arguments: number
  /** The maximum size of one argument. */
  readonly bytes: number
  /** The first word of the error message when a limit is exceeded. */
  readonly errorPrefix: string
}

/** Limits for clients without a token: enough for AUTH and HELLO, and too little to fill memory. */
export const unauthenticatedLimits: CommandLimits = {
  arguments: 10,
  bytes: 16_384,
  errorPrefix: 'unauthenticated',
}
/** As in Redis. */
export const defaultCommandLimits: CommandLimits = {
  arguments: 2_147_483_647,
  bytes: 536_870_912,
  errorPrefix: 'invalid',
}

/** A command that was too large to store. */
export class SkippedCommand {
  /** Empty if the name itself was too large. */
  name: Buffer = EMPTY_BUFFER
  bytes = 0
  readonly arguments: number

  constructor(count: number) {
    this.arguments = count
  }
}

/** The maximum length of an inline command or a length line. */
const LINE_BYTES_MAX = 65_536

const [CR, LF, ARRAY, BULK, ZERO] = [0x0d, 0x0a, 0x2a, 0x24, 0x30]
/** A length with more digits takes the slow path. */
const DIGITS_MAX = 7
/** Beyond this many bytes of commands that wait, input goes into the backlog. */
const BUFFER_BYTES = 65_536
/** A skipped command keeps its name up to this length. */
const NAME_BYTES_MAX = 64

/**
 * The client violated the protocol or exceeded a limit. The message is sent as the reply. No further input on the connection can be parsed.
 */
export class RedisProtocolError extends Error {}

/** The client sent an HTTP request. None of its input may be executed, even if it resembles a command. */
export class WebRequestError extends RedisProtocolError {}

const fail = (reason: string): never => {
  throw new RedisProtocolError(`Protocol error: ${reason}`)
}

export class CommandReader {
  /** The size to which the current command may grow. Beyond it, `next` returns null and `needsRoom` is true, until the caller raises it. */
  room: number = Infinity
  readonly #commandBytesMax: number
  /** The input buffer. Unparsed bytes are between `#from` and `#to`. An idle connection holds no buffer. */
  #bytes: Buffer = EMPTY_BUFFER
  /** False if `#bytes` is the caller's chunk from `push`, which must not be modified. */
  #isOwn = false
  #from = 0
  #to = 0
  /** The offset at which to resume the search for a line ending. */
  #searched = 0
  /** Arguments of the command that is being read; null between two commands. */
  #arguments: Buffer[] | null = null
  /** The number of arguments still to read. */
  #left = 0
  /** The length of the next argument, or null if its length line has not arrived yet. */
  #length: number | null = null
  #commandBytes = 0
  /** The length of the last line that `#number` read. */
  #lineBytes = 0
  /** Set while the rest of a command is dropped. `#length` then counts down as its bytes arrive. */
  #skipped: SkippedCommand | null = null
  /** The next argument of a large command, which is filled as its bytes arrive, so that the input buffer never holds a second copy. */
  #partial: Buffer | null = null
  #filled = 0
  /** The input before `#from`: the beginning of a long argument of any other command. Views of chunks that nobody writes to any more. */
  #pieces: Buffer[] | null = null
  #pieceBytes = 0
  /** The input behind `#to`. Null unless it has bytes. */
  #backlog: InputBacklog | null = null
  /** True if `next` has asked for more than the buffer holds. */
  #isIncomplete = false

  constructor(commandBytesMax: number = largeProgramLimits.bodyBytes) {
    this.#commandBytesMax = commandBytesMax
  }

  get needsRoom(): boolean {
    return this.#length !== null && this.#skipped === null && this.#commandBytes > this.room
  }

  /** True if a part of the next command has been parsed. */
  get isInCommand(): boolean {
    return this.#arguments !== null
  }

  /** The number of bytes received but not yet parsed. */
  get unreadBytes(): number {
    return this.#pieceBytes + this.#to - this.#from + (this.#backlog?.bytes ?? 0)
  }

  /** Adds received bytes. The caller must not modify the chunk afterwards. */
  push(chunk: Buffer): void {
    if (this.#backlog !== null || (!this.#isIncomplete && this.#to - this.#from > BUFFER_BYTES))
      (this.#backlog ??= new InputBacklog()).add(chunk)
    else this.#append(chunk)
  }

  /** Returns a second reader for the commands that wait here, or null in the middle of a large command. */
  copy(): CommandReader | null {
    if (this.#partial !== null || this.#skipped !== null) return null
    const copy = new CommandReader(this.#commandBytesMax)
    copy.#arguments = this.#arguments?.slice() ?? null
    copy.#left = this.#left
    copy.#length = this.#length
    copy.#commandBytes = this.#commandBytes
    copy.push(
      Buffer.concat([
        ...(this.#pieces ?? []),
        this.#bytes.subarray(this.#from, this.#to),
        ...(this.#backlog?.peek() ?? []),
      ]),
    )
    return copy
  }

  /** Drops the unparsed input. No command may be read afterwards. */
  clear(): void {
    this.#backlog = this.#arguments = this.#partial = this.#pieces = null
    this.#pieceBytes = 0
    this.#skip(this.#to - this.#from)
  }

  #append(chunk: Buffer): void {
    this.#isIncomplete = false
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
   * Returns the next command as copies of its name and arguments, or null if it is still incomplete. Empty commands are skipped, as in
   * Redis.
   * @throws RedisProtocolError
   */
  next(limits: CommandLimits = defaultCommandLimits): Buffer[] | SkippedCommand | null {
    for (;;) {
      const command = this.#arguments === null ? this.#begin(limits) : this.#continue(limits)
      if (command !== null) {
        if (!Array.isArray(command) || command.length > 0) return command
      } else if (this.#backlog === null || this.needsRoom) {
        this.#isIncomplete = this.#backlog === null
        return null
      } else {
        this.#append(this.#backlog.take())
        if (this.#backlog.bytes === 0) this.#backlog = null
      }
    }
  }

  /** Starts parsing a command. Returns an empty array if the command is empty, or if only its array header has been read. */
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
      if (count > ARGUMENTS_MAX) this.#skipped = new SkippedCommand(count)
    }
    return []
  }

  #continue(limits: CommandLimits): Buffer[] | SkippedCommand | null {
    if (this.#skipped !== null) return this.#skipRest(this.#skipped, limits)
    const found = this.#arguments ?? []
    while (this.#left > 0) {
      this.#length ??= this.#bulkLength(limits)
      const length = this.#length
      if (length === null) return null
      if (this.#commandBytes > this.#commandBytesMax) {
        this.#skipped = new SkippedCommand(found.length + this.#left)
        this.#skipped.name = Buffer.from(found[0]?.subarray(0, NAME_BYTES_MAX) ?? EMPTY_BUFFER)
        this.#arguments = []
        return this.#skipRest(this.#skipped, limits)
      }
      if (this.#commandBytes > this.room) return null
      if (this.#partial === null && this.#pieces === null && this.#to - this.#from >= length + 2) {
        found.push(copyOf(this.#bytes, this.#from, length))
        this.#skip(length + 2)
      } else {
        const argument = this.#commandBytes > LARGE_COMMAND_BYTES ? this.#fill(length) : this.#collect(length)
        if (argument === null) return null
        found.push(argument)
      }
      this.#length = null
      this.#left -= 1
    }
    this.#arguments = null
    return found
  }

  /**
   * Sets the unread bytes aside, so that an argument that arrives in many chunks is copied once. Returns the argument once it is complete.
   * Unlike `#fill`, it takes no memory for bytes that a client has only announced.
   */
  #collect(length: number): Buffer | null {
    const unread = this.#to - this.#from
    const missing = length - this.#pieceBytes
    if (this.#pieces !== null && unread >= missing + 2) {
      this.#pieces.push(this.#bytes.subarray(this.#from, this.#from + missing))
      const argument = Buffer.concat(this.#pieces, length)
      this.#skip(missing + 2)
      this.#pieces = null
      this.#pieceBytes = 0
      return argument
    }
    // Short chunks gather in the buffer first, because each piece takes far more memory than a few bytes.
    if (unread < SHARED_BYTES_MIN || unread > missing) return null
    this.#pieces ??= []
    this.#pieces.push(this.#bytes.subarray(this.#from, this.#to))
    this.#pieceBytes += unread
    this.#skip(unread)
    return null
  }

  /** Moves the unread bytes into the next argument. Returns the argument once it is complete. */
  #fill(length: number): Buffer | null {
    const argument = (this.#partial ??= Buffer.allocUnsafe(length))
    const copied = this.#bytes.subarray(this.#from, this.#to).copy(argument, this.#filled)
    this.#filled += copied
    this.#skip(copied)
    if (this.#filled < length || this.#to - this.#from < 2) return null
    this.#skip(2)
    this.#partial = null
    this.#filled = 0
    return argument
  }

  #skipRest(skipped: SkippedCommand, limits: CommandLimits): SkippedCommand | null {
    while (this.#left > 0) {
      this.#length ??= this.#bulkLength(limits)
      if (this.#length === null) return null
      const isName = this.#left === skipped.arguments && this.#commandBytes <= NAME_BYTES_MAX
      if (isName) {
        if (this.#to - this.#from < this.#length + 2) return null
        skipped.name = copyOf(this.#bytes, this.#from, this.#length)
      }
      const dropped = Math.min(this.#length, this.#to - this.#from)
      this.#skip(dropped)
      this.#length -= dropped
      if (this.#length > 0 || this.#to - this.#from < 2) return null
      this.#skip(2)
      this.#length = null
      this.#left -= 1
    }
    skipped.bytes = this.#commandBytes
    this.#arguments = this.#skipped = null
    return skipped
  }

  #bulkLength(limits: CommandLimits): number | null {
    if (this.#from === this.#to) return null
    const first = this.#bytes[this.#from] ?? 0
    if (first !== BULK) fail(`expected '$', got '${shown(first)}'`)
    const length = this.#number('too big bulk count string', 'invalid bulk length')
    if (length === null) return null
    this.#commandBytes += length + this.#lineBytes
    if (length < 0) fail('invalid bulk length')
    if (length > limits.bytes) fail(`${limits.errorPrefix} bulk length`)
    return length
  }

  /**
   * Parses a line that consists of a type byte and a number. Returns null if the line is incomplete. The common case is parsed without
   * allocating.
   */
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
   * Consumes a line up to the terminator `end`, plus the following byte if `end` is CR. Returns the line without its terminator, or null if
   * it is incomplete.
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

  /**
   * Moves the unread bytes to the front of the buffer, reallocating if necessary. The size doubles each time, because input may arrive in
   * many short chunks.
   */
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

/** Parses the number after the type byte. Returns null if Redis would not accept it as a number. */
function numberIn(line: Buffer): number | null {
  const text = line.toString('latin1', 1)
  return /^(?:0|-?[1-9]\d{0,15})$/.test(text) ? Number(text) : null
}

const shown = (byte: number): string => (byte > 0x1f && byte < 0x7f ? String.fromCodePoint(byte) : '?')

const ESCAPES: Readonly<Record<string, string>> = { n: '\n', r: '\r', t: '\t', b: '\b', a: '\u0007' }

const SPACES = /[ \t-\r]*/y
/**
 * Matches one argument of an inline command. It may end with a quoted section, which must be followed by whitespace or the end of the line.
 * Double quotes support escapes; single quotes support only `\'`.
 */
const WORD =
  /([^ \t\n\r"']*)(?:(?:"((?:\\[^]|[^"\\])*)"|'((?:\\'|\\(?!')|[^'\\])*)')(?=[ \t-\r]|$)|(?=[ \t\n\r]|$))/y

/** Splits an inline command into arguments, as Redis does. */
function parseInlineCommand(line: Buffer): Buffer[] {
  // Latin-1 maps each byte to one character, so any byte is allowed except NUL, which ends the line as in a C string.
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
