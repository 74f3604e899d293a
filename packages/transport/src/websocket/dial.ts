// The dialling side of the transport: opens a WebSocket, over TLS if configured.
import type { IncomingMessage } from 'node:http'
import { type PeerCertificate, type SecureContextOptions, TLSSocket } from 'node:tls'
import {
  type Connection,
  type ConnectionHandlers,
  createRealTimers,
  messageOf,
  startHandshakeTimer,
} from '@quorate/runtime'
import { WebSocket } from 'ws'
import { formatAddress, isLoopback, parseAddress } from '../address.ts'
import { offerDirectChannel } from '../direct/pairing.ts'
import { lookup } from '../dns/lookup.ts'
import { sanitizeText } from '../origin-guard.ts'
import { nodeNamesIn } from '../tls/node-names.ts'
import { SPEAKS_PLAIN, WebSocketConnection } from './connection.ts'
import { CLIENT_HEADER, commonOptions, type NetworkTls, type WebSocketSettings } from './options.ts'
import { Wire } from './wire.ts'

/** Real sockets need real timers, so these timers are not injected. */
const timers = createRealTimers()
/** How much of an HTTP error body is read. The body is used only in an error message. */
const REFUSAL_BYTES_MAX = 1_024
/**
 * How long a name's address may stay silent before the next one is tried, as RFC 8305 recommends. A client gives up a dial after 1.5 s, so
 * with Node's default of 500 ms it would never get past three silent addresses.
 */
const ADDRESS_TIMEOUT_MS = 250
/** `ws` passes these options on to `net.connect`, although its types do not name them all. */
const TCP_OPTIONS = { lookup, autoSelectFamilyAttemptTimeout: ADDRESS_TIMEOUT_MS }

const REFUSED = 'the peer may have rejected the certificate of this node: see handshake_refused in its log'

/** The reason for closing a connection that was announced as a client's, if the other side has not confirmed that. */
const CLIENT_UNCONFIRMED = 'the peer port does not accept clients'

/** Opens outgoing connections. If TLS is optional, remembers which addresses do not support TLS yet. */
export class Dialler {
  readonly #settings: WebSocketSettings
  readonly #plain = new Set<string>()

  constructor(settings: WebSocketSettings) {
    this.#settings = settings
  }

  dial(address: string, handlers: ConnectionHandlers): Connection {
    const { tls } = this.#settings
    if (tls?.optional !== true) return dial(address, handlers, this.#settings, tls)
    const isPlain = this.#plain.has(address)
    let isOpen = false
    const trackingHandlers: ConnectionHandlers = {
      opened: () => {
        isOpen = true
        handlers.opened?.()
      },
      frame: (bytes) => handlers.frame(bytes),
      receiving: () => handlers.receiving?.(),
      closed: (reason) => {
        // Choose the protocol for the caller's next retry. If a plaintext dial failed, go back to TLS, because the peer may have enabled it
        // since.
        if (isPlain && !isOpen) this.#plain.delete(address)
        else if (reason.includes(SPEAKS_PLAIN)) this.#plain.add(address)
        handlers.closed(reason)
      },
    }
    return dial(address, trackingHandlers, this.#settings, isPlain ? null : tls)
  }
}

function dial(
  address: string,
  handlers: ConnectionHandlers,
  settings: WebSocketSettings,
  tls: NetworkTls | null,
): Connection {
  let url: string
  try {
    const { host, port } = parseAddress(address)
    url = `${tls === null ? 'ws' : 'wss'}://${formatAddress(host, port)}/`
    // Validate the URL now, so that an invalid host name is reported through `closed` like any other failed dial.
    void new URL(url)
  } catch (error) {
    return deadConnection(address, handlers, messageOf(error))
  }
  const other: { remote: string; nodeNames?: readonly string[]; isReached?: boolean } = { remote: address }
  /** True after this node has sent its certificate, until the peer responds. */
  let hasSentCertificate = false
  const wire = new Wire(null)
  const socket = new WebSocket(url, {
    ...commonOptions(settings),
    ...(tls === null ? {} : secureOptions(tls, address)),
    headers: headersOf(settings, address),
    ...TCP_OPTIONS,
    generateMask: (mask) => void mask.fill(0),
    // Hook into the request to observe the TCP connect, because `ws` exposes the socket only after the peer has responded.
    finishRequest: (request) => {
      request.once('socket', (raw) =>
        raw
          .once('connect', () => {
            other.isReached = true
            if (!settings.direct) return
            const withdraw = offerDirectChannel(raw, settings.maxFrameBytes, wire)
            socket.once('open', withdraw).once('close', withdraw)
          })
          .once('secureConnect', () => (hasSentCertificate = tls?.between === 'nodes')),
      )
      request.end()
    },
  })
  const connection = new WebSocketConnection(socket, { other, wire, settings })
  const abort = (reason: string): void => connection.abort(reason)
  connection.attach({
    opened: () => handlers.opened?.(),
    frame: (bytes) => handlers.frame(bytes),
    receiving: () => handlers.receiving?.(),
    // Add a hint to a connection reset, because in TLS 1.3 a server that rejects the client's certificate can only drop the connection.
    closed: (reason) =>
      handlers.closed(
        hasSentCertificate && reason.startsWith('ECONNRESET') ? `${reason}; ${REFUSED}` : reason,
      ),
  })
  socket.once('upgrade', ({ socket: raw, headers }) => {
    hasSentCertificate = false
    if (settings.announcesClient && !(CLIENT_HEADER in headers)) return abort(CLIENT_UNCONFIRMED)
    wire.socket = raw
    tls?.peerSockets?.add(raw)
    if (tls?.between === 'nodes') other.nodeNames = nodeNamesOf(raw)
  })
  socket.once('unexpected-response', (_, response) => void readRefusal(response, abort))
  // Use a separate timer, because the handshake timeout in `ws` restarts whenever a byte arrives.
  const opening = startHandshakeTimer(timers, settings.handshakeTimeoutMs, () =>
    abort(connection.dnsProblem ?? 'the opening handshake has timed out'),
  )
  for (const end of ['open', 'close']) socket.once(end, () => opening.cancel())
  return connection
}

function headersOf(settings: WebSocketSettings, address: string): Record<string, string> {
  const token = settings.token(address)
  return {
    ...(token !== null && { authorization: `Bearer ${token}` }),
    ...(settings.announcesClient && { [CLIENT_HEADER]: '1' }),
  }
}

type SecureOptions = SecureContextOptions & {
  rejectUnauthorized?: boolean
  checkServerIdentity?: (host: string, certificate: PeerCertificate) => Error | undefined
}

function secureOptions(
  { credentials, between, skipsVerifyOnLoopback }: NetworkTls,
  address: string,
): SecureOptions {
  const { context } = credentials
  if (between === 'clients')
    return skipsVerifyOnLoopback === true && isLoopback(address)
      ? { ...context, rejectUnauthorized: false }
      : context
  // Set `rejectUnauthorized` explicitly, because an environment variable could otherwise disable it.
  return { ...context, checkServerIdentity, rejectUnauthorized: true }
}

/** Requires a node name in the certificate instead of a matching host name, because nodes can change their addresses. */
const checkServerIdentity = (_: string, { subjectaltname }: PeerCertificate): Error | undefined =>
  nodeNamesIn({ subjectAltName: subjectaltname }).length > 0
    ? undefined
    : new Error('its certificate names no node: it needs a URI such as quorate:node:n1')

/** Returns the node names that the peer's certificate authenticates, or an empty list without TLS. */
export function nodeNamesOf(socket: unknown): string[] {
  const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined
  return certificate === undefined ? [] : nodeNamesIn(certificate)
}

/** Reads the body of a rejected WebSocket upgrade, and aborts the connection with the server's explanation as the reason. */
async function readRefusal(response: IncomingMessage, abort: (reason: string) => void): Promise<void> {
  const unexpected = `Unexpected server response: ${response.statusCode}`
  const { 'content-type': type = 'text/plain', 'content-encoding': encoding = 'identity' } = response.headers
  // Markup and compressed or binary bodies explain nothing in an error message.
  if (/html/i.test(type)) return abort(`${unexpected}: this port serves a web page`)
  if (encoding !== 'identity' || !/^text\/|json/i.test(type)) return abort(unexpected)
  let text = ''
  try {
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk
      if (text.length > REFUSAL_BYTES_MAX) break
    }
  } catch {
    // A partial body is good enough for the error message.
  }
  const description = sanitizeText(text.trim())
  abort(description === '' ? unexpected : `${unexpected}: ${description}`)
}

export function deadConnection(remote: string, handlers: ConnectionHandlers, reason: string): Connection {
  void Promise.resolve().then(() => handlers.closed(reason))
  return { remote, bufferedBytes: 0, send: () => undefined, close: () => undefined }
}
