// One WebSocket as a `Connection` of the port; the same for the dialling and the accepting side.
import { connectCodeOf, type Connection, type ConnectionHandlers } from '@quorate/runtime'
import { WebSocket } from 'ws'
import type { WebSocketSettings } from './options.ts'
import type { Wire } from './wire.ts'

/** RFC 6455, 7.4.1: the other side sent data of a kind that this endpoint does not take. */
const UNSUPPORTED_DATA = 1003

export interface SocketBinding {
  readonly connection: Connection
  /** Sets the handlers. On the accepting side they exist only after the connection, and nothing is delivered before. */
  readonly attach: (handlers: ConnectionHandlers) => void
  /** Ends the connection at once, for this reason. */
  readonly abort: (reason: string) => void
}

/** Sends frames, and keeps them until the connection is open. Also opens and closes the wire's channel for calls, if it has one. */
class WebSocketSender {
  readonly #socket: WebSocket
  readonly #wire: Wire
  /** Takes the frames that arrive by calls. */
  readonly #receive: (frame: Uint8Array) => void
  #unsent: Uint8Array[] = []
  #unsentBytes = 0

  constructor(socket: WebSocket, wire: Wire, receive: (frame: Uint8Array) => void) {
    this.#socket = socket
    this.#wire = wire
    this.#receive = receive
    // An accepted socket is open from the start.
    if (socket.readyState === WebSocket.OPEN) this.opened()
  }

  get bufferedBytes(): number {
    return this.#unsentBytes + (this.#wire.direct?.bufferedBytes ?? this.#socket.bufferedAmount)
  }

  send(frame: Uint8Array): void {
    const { readyState } = this.#socket
    if (readyState === WebSocket.OPEN) {
      const { direct } = this.#wire
      if (direct !== null) direct.send(frame)
      else if (!this.#wire.send(frame)) this.#socket.send(frame)
    } else if (readyState === WebSocket.CONNECTING) {
      this.#unsent.push(frame)
      this.#unsentBytes += frame.byteLength
    }
  }

  opened(): void {
    this.#wire.direct?.open(this.#receive)
    for (const frame of this.#drop()) this.send(frame)
  }

  /** The close travels on the socket, and must not overtake frames that travel by calls. */
  close(): void {
    const { direct } = this.#wire
    if (direct === null) this.#socket.close()
    else direct.close(() => this.#socket.close())
  }

  ended(): void {
    this.#drop()
    this.#wire.direct?.ended()
  }

  #drop(): readonly Uint8Array[] {
    const frames = this.#unsent
    this.#unsent = []
    this.#unsentBytes = 0
    return frames
  }
}

/** What the other side has told of itself before the first frame. */
export type RemoteInfo = Pick<Connection, 'remote' | 'listensAt' | 'isReached' | 'nodeNames' | 'token'>

export interface SocketDeps {
  /** This and `wire` may learn more until the connection is open. */
  readonly other: RemoteInfo
  readonly wire: Wire
  readonly settings: WebSocketSettings
}

export function bindSocket(socket: WebSocket, { other, wire, settings }: SocketDeps): SocketBinding {
  let handlers: ConnectionHandlers | null = null
  const sender = new WebSocketSender(socket, wire, (frame) => handlers?.frame(frame))
  let closing = false
  let ended = false
  let failure = ''

  // The only place that reports the end, once, whatever caused it and however often the library reports it.
  const end = (reason: string): void => {
    if (ended) return
    ended = true
    sender.ended()
    handlers?.closed(reason)
  }
  socket.on('open', () => {
    if (closing) return
    sender.opened()
    handlers?.opened?.()
  })
  socket.on('message', (data, isBinary) => {
    if (closing || ended) return
    if (!isBinary) {
      failure = 'received an unexpected text frame'
      closing = true
      return socket.close(UNSUPPORTED_DATA)
    }
    // `nodebuffer`, the default binary type, gives one Buffer per message, also for a fragmented one.
    handlers?.frame(data as Buffer)
  })
  socket.on('error', (error) => void (failure ||= connectCodeOf(error, other.remote) ?? reasonOf(error)))
  socket.on('close', (code) => end(failure || `closed with WebSocket status ${code}`))

  const connection: Connection = {
    remote: other.remote,
    listensAt: other.listensAt,
    token: other.token,
    get nodeNames() {
      return other.nodeNames
    },
    get isReached() {
      return other.isReached ?? false
    },
    get bufferedBytes() {
      return ended ? 0 : sender.bufferedBytes
    },
    get isEnding() {
      return socket.readyState > WebSocket.OPEN || wire.direct?.isEnding === true
    },
    send: (frame) => {
      assertLength(frame, settings)
      if (!closing && !ended) sender.send(frame)
    },
    close: () => {
      if (closing || ended) return
      closing = true
      sender.close()
      // Sent frames still drain behind this, and a dead peer keeps nobody waiting. Never called from inside `close`: a promise puts it
      // after the caller's stack, as a test's fake timers may hold back `queueMicrotask`.
      void Promise.resolve().then(() => end('closed by this side'))
    },
  }
  return {
    connection,
    attach: (given) => void (handlers = given),
    abort: (reason) => {
      failure ||= reason
      socket.terminate()
    },
  }
}

function assertLength({ byteLength }: Uint8Array, { maxFrameBytes }: WebSocketSettings): void {
  if (byteLength > maxFrameBytes)
    throw new RangeError(`a frame of ${byteLength} bytes exceeds the limit of ${maxFrameBytes}`)
}

/** Part of the reason why a connection over TLS failed where the other side speaks without it. */
export const SPEAKS_PLAIN = 'the other side does not speak TLS'

/** OpenSSL's words for an answer that is none of TLS. */
const NO_TLS = /wrong version number|packet length too long|http request/

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EPROTO' && NO_TLS.test(error.message)) return `EPROTO: ${SPEAKS_PLAIN}`
  // A name with several addresses fails with one error for each of them, and without a message of its own.
  const each = error instanceof AggregateError ? (error.errors as readonly Error[]) : []
  const message = error.message || each.map((one) => one.message).join('; ')
  return error.code === undefined ? message : `${error.code}: ${message}`
}
