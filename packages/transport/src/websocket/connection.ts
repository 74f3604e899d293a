// Adapts a WebSocket to the `Connection` interface, for both the dialling and the accepting side.
import { connectCodeOf, type Connection, type ConnectionHandlers } from '@quorate/runtime'
import { WebSocket } from 'ws'
import type { WebSocketSettings } from './options.ts'
import type { Wire } from './wire.ts'

/** The close status for a type of data that this endpoint does not accept (RFC 6455, 7.4.1). */
const UNSUPPORTED_DATA = 1003

export interface SocketBinding {
  readonly connection: Connection
  /**
   * Sets the handlers. This is a separate step because the accepting side needs the connection to create them. Nothing is delivered before
   * this call.
   */
  readonly attach: (handlers: ConnectionHandlers) => void
  /** Terminates the connection immediately with the given reason. */
  readonly abort: (reason: string) => void
}

/**
 * Sends frames, buffering them until the connection is open. Also opens and closes the in-process direct channel, if the connection has
 * one.
 */
class WebSocketSender {
  readonly #socket: WebSocket
  readonly #wire: Wire
  /** Receives the frames that arrive over the direct channel. */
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

  /** Drains the direct channel before closing the socket, so that the close cannot overtake queued frames. */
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

/** The information about the peer that is available before the first frame. */
export type RemoteInfo = Pick<Connection, 'remote' | 'listensAt' | 'isReached' | 'nodeNames' | 'token'>

export interface SocketDeps {
  /** `other` and `wire` may still be updated until the connection opens. */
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

  // Every close is reported through this function, so that `closed` is called exactly once, however often `ws` reports the close.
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
      // Report the close without waiting for the peer, which may be dead. Frames already sent still drain afterwards. The handler must not
      // run inside `close`, so defer it with a promise (a test's fake timers may intercept `queueMicrotask`).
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

/** Appears in the close reason when a TLS connection fails because the peer uses plaintext. */
export const SPEAKS_PLAIN = 'the other side does not speak TLS'

/** Matches OpenSSL's error messages for a response that is not TLS. */
const NO_TLS = /wrong version number|packet length too long|http request/

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EPROTO' && NO_TLS.test(error.message)) return `EPROTO: ${SPEAKS_PLAIN}`
  // Dialling a host name with several addresses fails with an `AggregateError` that has no message of its own.
  const each = error instanceof AggregateError ? (error.errors as readonly Error[]) : []
  const message = error.message || each.map((one) => one.message).join('; ')
  return error.code === undefined ? message : `${error.code}: ${message}`
}
