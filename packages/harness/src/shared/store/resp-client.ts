// A minimal RESP client that renders each reply as one line of text, including its type. Client libraries hide some types: ioredis returns
// the same value for `+OK` and for the bulk string "OK".
import { once } from 'node:events'
import { connect, type Socket } from 'node:net'

const QUOTE = '"'
const BACKSLASH = '\\'

/** Formats bytes as a quoted string. Bytes outside printable ASCII are escaped as `\x` and two hex digits. */
const quoted = (bytes: Buffer): string => {
  const shown = bytes
    .toString('latin1')
    .replaceAll(/["\\]|[^ -~]/g, (character) =>
      character === QUOTE || character === BACKSLASH
        ? BACKSLASH + character
        : `\\x${character.charCodeAt(0).toString(16).padStart(2, '0')}`,
    )
  return `${QUOTE}${shown}${QUOTE}`
}

/** Splits a command at spaces. A quoted argument may contain spaces and the escapes that `quoted` produces. */
export const splitArgs = (command: string): Buffer[] =>
  [...command.matchAll(/"((?:[^"\\]|\\.)*)"|\S+/g)].map(([word, inside]) =>
    Buffer.from(
      inside?.replaceAll(/\\(?:x([\da-f]{2})|(.))/g, (_, code?: string, character?: string) =>
        code === undefined ? (character ?? '') : String.fromCodePoint(Number.parseInt(code, 16)),
      ) ?? word,
      'latin1',
    ),
  )

const bulk = (word: Buffer): string => `$${word.length}\r\n${word.toString('latin1')}\r\n`

/** Returns the commands as Latin-1 text. */
export const encodeCommands = (commands: readonly (readonly Buffer[])[]): string =>
  commands.map((args) => `*${args.length}\r\n${args.map(bulk).join('')}`).join('')

export interface ParsedReply {
  readonly text: string
  /** The offset at which the next reply begins. */
  readonly end: number
}

/**
 * Renders the reply at `start`, or returns null if it is incomplete. With `isApproximate`, numbers are rounded to two significant digits
 * and lists are sorted.
 */
export function parseReply(bytes: Buffer, start: number, isApproximate: boolean): ParsedReply | null {
  const lineEnd = bytes.indexOf('\r\n', start)
  if (lineEnd === -1) return null
  const [type, line] = [
    bytes.toString('latin1', start, start + 1),
    bytes.toString('latin1', start + 1, lineEnd),
  ]
  const end = lineEnd + 2
  const length = Number(line)
  if (type === ':') return { text: `:${isApproximate ? Number(length.toPrecision(2)) : line}`, end }
  if (length === -1 && (type === '$' || type === '*')) return { text: type === '$' ? 'nil' : 'nil list', end }
  if (type === '$' || type === '=') {
    const text = bytes.subarray(end, end + length)
    const kind = type === '=' ? 'verbatim ' : ''
    return bytes.length < end + length + 2 ? null : { text: kind + quoted(text), end: end + length + 2 }
  }
  // Escape a trailing space, because an editor might strip it from the transcript.
  if (!'*%>~'.includes(type)) return { text: (type + line).replace(/ $/, String.raw`\x20`), end }
  const parts: string[] = []
  let next = end
  for (let left = type === '%' ? 2 * length : length; left > 0; left -= 1) {
    const part = parseReply(bytes, next, isApproximate)
    if (part === null) return null
    parts.push(part.text)
    next = part.end
  }
  const text = (isApproximate ? parts.toSorted() : parts).join(', ')
  if (type === '~') return { text: `set [${text}]`, end: next }
  return { text: type === '%' ? `{${text}}` : `${type === '>' ? 'push ' : ''}[${text}]`, end: next }
}

export class RespClient {
  readonly #socket: Socket
  /** Received bytes that have not been parsed yet. */
  #rest = Buffer.alloc(0)

  private constructor(socket: Socket) {
    this.#socket = socket
  }

  static async open(port: number, host: string = '127.0.0.1'): Promise<RespClient> {
    const socket = connect(port, host)
    await once(socket, 'connect')
    return new RespClient(socket)
  }

  /** Sends one command and resolves with its reply, as rendered by `parseReply`. Only one command may be in flight. */
  async request(args: readonly Buffer[], isApproximate: boolean = false): Promise<string> {
    this.send(args)
    return this.next(isApproximate, args.join(' '))
  }

  /** Sends commands in one write. `next` reads their replies. */
  send(...commands: readonly (readonly Buffer[])[]): void {
    this.#socket.write(encodeCommands(commands), 'latin1')
  }

  /** Resolves with the next reply or pushed message. `what` describes it in the error if the connection closes. */
  async next(isApproximate: boolean = false, what: string = 'a message'): Promise<string> {
    const known = this.#take(isApproximate)
    if (known !== null) return known
    for await (const more of this.#socket.iterator({ destroyOnReturn: false })) {
      this.#rest = Buffer.concat([this.#rest, more as Buffer])
      const answer = this.#take(isApproximate)
      if (answer !== null) return answer
    }
    throw new Error(`the server closed the connection (pending: ${what})`)
  }

  #take(isApproximate: boolean): string | null {
    const answer = parseReply(this.#rest, 0, isApproximate)
    this.#rest = this.#rest.subarray(answer?.end ?? 0)
    return answer?.text ?? null
  }

  close(): void {
    this.#socket.destroy()
  }
}
