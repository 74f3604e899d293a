import { limits } from '@quorate/protocol'
import type { TlsContextSource } from '@quorate/runtime'
import { parseOrigin } from '../origin-guard.ts'
import type { PeerSockets } from '../tls/peer-sockets.ts'

export interface WebSocketNetworkOptions {
  /** The maximum size of a sent or received frame, in bytes. Receiving a larger frame closes the connection. Default 4 MiB. */
  readonly maxFrameBytes?: number
  /** The timeout for opening a dialled or accepted connection, in ms. Default 5,000. */
  readonly handshakeTimeoutMs?: number
  /** How long the peer may take to acknowledge a close before the socket is destroyed, in ms. Default 2,000. */
  readonly closeTimeoutMs?: number
  /**
   * The maximum number of connections per listening address, including handshakes in progress. Excess connections are closed. By default,
   * only the process-wide connection limit applies. That limit is a fraction of the open-file limit, so that the process can still open
   * files.
   */
  readonly connectionsMax?: number
  /** Called the first time that a connection is closed because of the connection limit. */
  readonly connectionDropped?: (drop: { readonly address: string; readonly connectionsMax: number }) => void
  /** The origins of web pages that may connect to this network's listeners, as `https://host:port`. Default: none. */
  readonly allowOrigins?: readonly string[]
  /** Called when a web page from a disallowed origin is refused, once per origin and listening address. */
  readonly pageRefused?: (page: RefusedPage) => void
  /** Encrypts every connection and authenticates the peer. Default: no TLS. */
  readonly tls?: NetworkTls | null
  /** Returns the access token to send when dialling `address`, or null to send no token. Default: no token. */
  readonly token?: (address: string) => string | null
  /**
   * If both sides of a connection set this option and run in the same thread, frames are delivered by function calls. The connection is
   * still opened and closed through its socket, with the same checks. Default false.
   */
  readonly direct?: boolean
  /** Announces each dialled connection as a client's, and gives it up unless the other side confirms that. Default false. */
  readonly announcesClient?: boolean
  /** Treats each accepted connection as a client's, whose frames may wait briefly while new connections are accepted. Default false. */
  readonly servesClients?: boolean
}

/** The header of the upgrade request that announces a client, and of the response that confirms it. */
export const CLIENT_HEADER = 'quorate-client'

export interface NetworkTls {
  readonly credentials: TlsContextSource
  /** `nodes`: both sides authenticate with their node names. `clients`: only the listening side authenticates, with its host name. */
  readonly between: 'nodes' | 'clients'
  /** Receives every connection except those of clients, whose rights come from their tokens. */
  readonly peerSockets?: PeerSockets
  /** Allows plaintext connections with peers that do not support TLS yet. Default false. */
  readonly optional?: boolean
  /** Accepts any certificate from a loopback address. Use only for requests that carry no secret. Default false. */
  readonly skipsVerifyOnLoopback?: boolean
  /** Called for each connection whose TLS handshake fails. */
  readonly failed?: (handshake: FailedHandshake) => void
}

export interface FailedHandshake {
  /** The address of the other side, without its port. */
  readonly host: string
  readonly reason: string
}

export interface RefusedPage {
  readonly origin: string
  /** The address to which the page tried to connect. */
  readonly address: string
}

export type WebSocketSettings = Required<WebSocketNetworkOptions>

const defaults: WebSocketSettings = {
  maxFrameBytes: limits.frameBytes,
  handshakeTimeoutMs: 5_000,
  closeTimeoutMs: 2_000,
  connectionsMax: Infinity,
  connectionDropped: () => undefined,
  allowOrigins: [],
  pageRefused: () => undefined,
  tls: null,
  token: () => null,
  direct: false,
  announcesClient: false,
  servesClients: false,
}

/** @throws RangeError if `allowOrigins` contains an invalid origin. */
export function webSocketSettings(options: WebSocketNetworkOptions): WebSocketSettings {
  const settings = { ...defaults, ...options }
  return { ...settings, allowOrigins: settings.allowOrigins.map(parseOrigin) }
}

/**
 * The `ws` options for both sides. Compression is off because it costs more than it saves on small binary frames, and fragments memory.
 * UTF-8 validation is off because any text frame closes the connection without being read.
 */
export function commonOptions(settings: WebSocketSettings): {
  perMessageDeflate: false
  skipUTF8Validation: true
  maxPayload: number
  closeTimeout: number
} {
  return {
    perMessageDeflate: false,
    skipUTF8Validation: true,
    maxPayload: settings.maxFrameBytes,
    closeTimeout: settings.closeTimeoutMs,
  }
}
