import { limits } from '@quorate/protocol'
import { openSockets } from '@quorate/runtime'
import { parseOrigin } from '../origin-guard.ts'
import type { Credentials } from '../tls/credentials.ts'

export interface WebSocketNetworkOptions {
  /** The longest frame that is sent or taken, bytes; a longer one from outside closes its connection. Default 4 MiB. */
  readonly maxFrameBytes?: number
  /** How long a connection may take to open, dialled or accepted, ms. Default 5,000. */
  readonly handshakeTimeoutMs?: number
  /** How long the other side may take to answer a close before its socket is destroyed, ms. Default 2,000. */
  readonly closeTimeoutMs?: number
  /**
   * The most connections that one listening address accepts, opened or not; further ones are closed. Default: what all ports of this process
   * accept together, a part of its limit of open files, so that its other files have room.
   */
  readonly connectionsMax?: number
  /** Called for the first connection that was closed for that reason. */
  readonly connectionDropped?: (drop: { readonly address: string; readonly connectionsMax: number }) => void
  /** Origins of web pages that may connect to what listens here, as `https://host:port`. Default: none. */
  readonly allowOrigins?: readonly string[]
  /** Called when a web page of another origin was refused, once for each origin at each address. */
  readonly pageRefused?: (page: RefusedPage) => void
  /** Encrypts every connection, and has the other side prove who it is. Default: neither. */
  readonly tls?: NetworkTls | null
  /** Returns the secret with which this side asks for its rights at an address that it dials; null for none, the default. */
  readonly token?: (address: string) => string | null
  /**
   * If both sides of a connection set this and are in one thread, their frames travel by calls. The connection still opens and closes on its
   * socket, with the same checks. Default false.
   */
  readonly direct?: boolean
}

export interface NetworkTls {
  readonly credentials: Credentials
  /** `nodes`: both sides prove for which node they speak. `clients`: only the listening side proves itself, by its host's name. */
  readonly between: 'nodes' | 'clients'
  /** Speaks with others without TLS, too, as long as they know none. Default false. */
  readonly optional?: boolean
  /** Takes any certificate at a loopback address. Only for questions without a secret. Default false. */
  readonly skipsVerifyOnLoopback?: boolean
  /** Called for each connection that ended before both sides believed each other. */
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
  connectionsMax: openSockets.max,
  connectionDropped: () => undefined,
  allowOrigins: [],
  pageRefused: () => undefined,
  tls: null,
  token: () => null,
  direct: false,
}

/** @throws RangeError for an allowed origin that is none. */
export function webSocketSettings(options: WebSocketNetworkOptions): WebSocketSettings {
  const settings = { ...defaults, ...options }
  return { ...settings, allowOrigins: settings.allowOrigins.map(parseOrigin) }
}

/**
 * Options for `ws` on both sides. No compression: it costs more than it saves on small binary frames, and fragments memory. No UTF-8
 * check: a text frame closes the connection before its text is read.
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
