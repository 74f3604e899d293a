// Adapts a WebSocket to the `Connection` interface, for both the dialling and the accepting side.
import { concatParts, lengthOfParts } from '@quorate/protocol'
import {
  acceptPriority,
  connectCodeOf,
  type Connection,
  type ConnectionHandlers,
  shareErrorOnDestroy,
} from '@quorate/runtime'
import { WebSocket } from 'ws'
import { dnsProblemOf } from '../dns/lookup.ts'
import type { WebSocketSettings } from './options.ts'
import type { Wire } from './wire.ts'

/** The close status for a type of data that this endpoint does not accept (RFC 6455, 7.4.1). */
const UNSUPPORTED_DATA = 1003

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
    if (readyState === WebSocket.OPEN) this.#wire.send(frame)
    else if (readyState === WebSocket.CONNECTING) {
      this.#unsent.push(frame)
      this.#unsentBytes += frame.byteLength
    }
  }

  sendParts(parts: readonly Uint8Array[], length: number): void {
    if (this.#socket.readyState === WebSocket.OPEN) this.#wire.sendParts(parts, length)
    else this.send(concatParts(parts))
  }

  opened(): void {
    // Only from now on does `ws` listen for the socket's errors.
    if (this.#wire.socket !== null) shareErrorOnDestroy(this.#wire.socket)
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
export type RemoteInfo = Pick<
  Connection,
  'remote' | 'listensAt' | 'isReached' | 'nodeNames' | 'token' | 'isClient'
>

export interface SocketDeps {
  /** `other` and `wire` may still be updated until the connection opens. */
  readonly other: RemoteInfo
  readonly wire: Wire
  readonly settings: WebSocketSettings
  /** True for an accepted connection of a client. The frames of peers never wait, because they carry heartbeats. */
  readonly mayDefer?: boolean
}

/** This is a class, because V8 keeps an object literal with getters in slow dictionary mode, and every frame passes through here. */
export class WebSocketConnection implements Connection {
  readonly remote: string
  readonly listensAt: string | undefined
  readonly token: string | undefined
  readonly isClient: boolean | undefined
  readonly #socket: WebSocket
  readonly #deps: SocketDeps
  readonly #sender: WebSocketSender
  #handlers: ConnectionHandlers | null = null
  #isClosing = false
  #isEnded = false
  #failure = ''
  /** True while frames wait in `acceptPriority`. The close must not overtake them. */
  #hasDeferred = false
  /** Whether the socket's current chunk has completed a message. */
  #hasMessage = false

  constructor(socket: WebSocket, deps: SocketDeps) {
    const { other, wire } = deps
    this.remote = other.remote
    this.listensAt = other.listensAt
    this.token = other.token
    this.isClient = other.isClient
    this.#socket = socket
    this.#deps = deps
    this.#sender = new WebSocketSender(socket, wire, (frame) => this.#handlers?.frame(frame))
    socket.on('open', () => this.#opened())
    // `nodebuffer`, the default binary type, gives one Buffer per message, also for a fragmented one.
    socket.on('message', (data, isBinary) => {
      this.#hasMessage = true
      this.#received(data as Buffer, isBinary)
    })
    socket.on('error', (error) => this.#failed(error))
    socket.on('close', (code) => this.#closed(code))
    if (socket.readyState === WebSocket.OPEN) this.#watchChunks()
  }

  get nodeNames(): readonly string[] | undefined {
    return this.#deps.other.nodeNames
  }

  get isReached(): boolean {
    return this.#deps.other.isReached ?? false
  }

  get dnsProblem(): string | undefined {
    return this.isReached ? undefined : dnsProblemOf(this.remote)
  }

  get bufferedBytes(): number {
    return this.#isEnded ? 0 : this.#sender.bufferedBytes
  }

  get isEnding(): boolean {
    return this.#socket.readyState > WebSocket.OPEN || this.#deps.wire.direct?.isEnding === true
  }

  /**
   * Sets the handlers. This is a separate step because the accepting side needs the connection to create them. Nothing is delivered before
   * this call.
   */
  attach(handlers: ConnectionHandlers): void {
    this.#handlers = handlers
  }

  send(frame: Uint8Array): void {
    assertLength(frame.byteLength, this.#deps.settings)
    if (!this.#isClosing && !this.#isEnded) this.#sender.send(frame)
  }

  sendParts(parts: readonly Uint8Array[]): void {
    const length = lengthOfParts(parts)
    assertLength(length, this.#deps.settings)
    if (!this.#isClosing && !this.#isEnded) this.#sender.sendParts(parts, length)
  }

  close(): void {
    if (this.#isClosing || this.#isEnded) return
    this.#isClosing = true
    this.#sender.close()
    // Report the close without waiting for the peer, which may be dead. Frames already sent still drain afterwards. The handler must not
    // run inside `close`, so defer it with a promise (a test's fake timers may intercept `queueMicrotask`).
    void Promise.resolve().then(() => this.#end('closed by this side'))
  }

  /** Terminates the connection immediately with the given reason. */
  abort(reason: string): void {
    this.#failure ||= reason
    this.#socket.terminate()
  }

  #opened(): void {
    if (this.#isClosing) return
    this.#sender.opened()
    this.#watchChunks()
    this.#handlers?.opened?.()
  }

  /** The listener of `ws` comes first, and emits the chunk's messages synchronously. */
  #watchChunks(): void {
    this.#deps.wire.socket?.on('data', () => {
      if (!this.#hasMessage && !this.#isClosing && !this.#isEnded) this.#handlers?.receiving?.()
      this.#hasMessage = false
    })
  }

  #failed(error: Error): void {
    const reason = connectCodeOf(error, this.remote) ?? reasonOf(error)
    // The dial may have gone to an outdated address.
    const { dnsProblem } = this
    this.#failure ||= dnsProblem === undefined ? reason : `${reason}; ${dnsProblem}`
  }

  #received(data: Buffer, isBinary: boolean): void {
    if (this.#isClosing || this.#isEnded) return
    if (acceptPriority.isDeferring && this.#deps.mayDefer === true) return this.#defer(data, isBinary)
    if (isBinary) return this.#handlers?.frame(data)
    this.#failure = 'received an unexpected text frame'
    this.#isClosing = true
    this.#socket.close(UNSUPPORTED_DATA)
  }

  #defer(data: Buffer, isBinary: boolean): void {
    this.#hasDeferred = true
    acceptPriority.defer(() => {
      this.#hasDeferred = false
      this.#received(data, isBinary)
    })
  }

  #closed(code: number): void {
    if (this.#hasDeferred) acceptPriority.defer(() => this.#closed(code))
    else this.#end(this.#failure || `closed with WebSocket status ${code}`)
  }

  /** Every close is reported through this method, so that `closed` is called exactly once, however often `ws` reports the close. */
  #end(reason: string): void {
    if (this.#isEnded) return
    this.#isEnded = true
    this.#sender.ended()
    this.#handlers?.closed(reason)
  }
}

function assertLength(byteLength: number, { maxFrameBytes }: WebSocketSettings): void {
  if (byteLength > maxFrameBytes)
    throw new RangeError(`a frame of ${byteLength} bytes exceeds the limit of ${maxFrameBytes}`)
}

/** Appears in the close reason when a TLS connection fails because the peer uses plaintext. */
export const SPEAKS_PLAIN = 'the other side does not speak TLS'

/** Matches OpenSSL's error messages for a response that is not TLS. */
const NO_TLS = /wrong version number|packet length too long|http request/

function reasonOf(error: NodeJS.ErrnoException): string {
  if (error.code === 'EPROTO' && NO_TLS.test(error.message)) return `EPROTO: ${SPEAKS_PLAIN}`
  if (error.syscall === 'getaddrinfo') return `${error.code}: ${error.message}; the DNS query failed`
  // Dialling a host name with several addresses fails with an `AggregateError` that has no message of its own.
  const each = error instanceof AggregateError ? (error.errors as readonly Error[]) : []
  const message = error.message || each.map((one) => one.message).join('; ')
  return error.code === undefined ? message : `${error.code}: ${message}`
}
