/**
 * Ordered streams of binary frames between processes. Delivery is not guaranteed: a connection may close at any time with frames in flight
 * in both directions. Callbacks are never invoked from inside `send`, `dial` or `close`.
 */
export interface Network {
  /** Starts connecting. `handlers.closed` is eventually called exactly once, even if the connection never opens. */
  dial(address: string, handlers: ConnectionHandlers): Connection
  /** Accepts connections at `address` (`host:port`; port 0 picks one). Rejects with `NetworkError` (`EADDRINUSE`, ...). */
  listen(address: string, accept: (connection: Connection) => ConnectionHandlers): Promise<NetworkListener>
}

export interface ConnectionHandlers {
  /** Called when an outgoing connection is ready. Frames sent before then were queued. Not called for accepted connections. */
  opened?(): void
  /**
   * Called with each complete frame. `bytes` is a view that is valid only during the call, so copy it to keep it. On an accepted
   * connection, a frame of at least 4 KiB stays valid: neither the network nor the receiver may ever change it.
   */
  frame(bytes: Uint8Array): void
  /** Called when bytes arrive that complete no frame. A transport that delivers only whole frames never calls it. */
  receiving?(): void
  closed(reason: string): void
}

export interface Connection {
  /** The peer's `host:port`, for human-readable messages. */
  readonly remote: string
  /**
   * For an accepted connection, the local address (without the port) that the listener is bound to. Undefined if the listener is bound to
   * several addresses, or if the transport does not know.
   */
  readonly listensAt?: string | undefined
  /** The number of bytes passed to `send` that are still buffered in this process. The caller is responsible for backpressure. */
  readonly bufferedBytes: number
  /**
   * True if the peer has started closing: frames sent now are lost, and `closed` will be called. Undefined if the transport does not know.
   */
  readonly isEnding?: boolean
  /**
   * True once the remote machine has accepted the connection, even if the remote process is too busy to handle it yet. Undefined on the
   * accepting side, or if the transport does not know.
   */
  readonly isReached?: boolean
  /** The text for an error message, while the remote machine is not reached and the DNS query for its name is overdue. */
  readonly dnsProblem?: string | undefined
  /**
   * The node names that the peer has authenticated as, where `*` matches any node. Undefined if the transport requires no authentication,
   * and on the dialling side until `opened` is called.
   */
  readonly nodeNames?: readonly string[] | undefined
  /** The access token that the dialling side presented. Undefined if no token was presented, and on the dialling side itself. */
  readonly token?: string | undefined
  /** True for an accepted connection whose dialling side has announced that it speaks the client protocol, even at a peer port. */
  readonly isClient?: boolean | undefined
  /** Queues one frame; the caller must not touch the bytes afterwards. After close it does nothing. */
  send(frame: Uint8Array): void
  /** Like `send`, for one frame in consecutive parts, which nobody may change afterwards. Without this method, the caller joins them. */
  sendParts?(parts: readonly Uint8Array[]): void
  close(): void
  /** Ends the connection at once, also after `close`, and discards the bytes that are still on their way in either direction. */
  abort?(reason: string): void
}

/** How close a port is to its limit of connections. */
export interface PortUsage {
  /** Open connections, including those that are still in their handshake. */
  readonly connections: number
  /** The most that the port can hold now. */
  readonly connectionsMax: number
  /** True if the limit of open files, which all ports share, sets `connectionsMax`. */
  readonly isLimitedByFiles: boolean
  /** Connections that were refused or closed at the limit since the process started. */
  readonly dropped: number
  /** The three hosts with the most connections, largest first. */
  readonly hosts: readonly { readonly host: string; readonly connections: number }[]
}

export interface NetworkListener {
  /** Absent if the network has no limit of connections. */
  readonly usage?: () => PortUsage
  /** The bound address, with the actual port. */
  readonly address: string
  close(): Promise<void>
}

export class NetworkError extends Error {
  override readonly name = 'NetworkError'
  readonly code: string
  constructor(code: string, message: string, options?: ErrorOptions) {
    super(message, options)
    this.code = code
  }
}
