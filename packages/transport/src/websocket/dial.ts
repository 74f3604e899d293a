// The dialling side: opens a WebSocket, over TLS if the network has it.
import type { IncomingMessage } from 'node:http'
import { type PeerCertificate, type SecureContextOptions, TLSSocket } from 'node:tls'
import { type Connection, type ConnectionHandlers, createRealTimers, messageOf } from '@quorate/runtime'
import { WebSocket } from 'ws'
import { formatAddress, isLoopback, parseAddress } from '../address.ts'
import { offerDirectChannel } from '../direct/pairing.ts'
import { sanitizeText } from '../origin-guard.ts'
import { nodeNamesIn } from '../tls/node-names.ts'
import { bindSocket, SPEAKS_PLAIN } from './connection.ts'
import { commonOptions, type NetworkTls, type WebSocketSettings } from './options.ts'
import { Wire } from './wire.ts'

/** Real sockets need real time. */
const timers = createRealTimers()
/** Bytes of a refusal that are read: it is for people. */
const REFUSAL_BYTES_MAX = 1_024

const REFUSED = 'the peer may have rejected the certificate of this node: see handshake_refused in its log'

/** Dials one address after the other. Remembers which of them speak no TLS yet, where that is optional. */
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
      closed: (reason) => {
        // Whoever dials tries again. After a failure without TLS the other side may have got it meanwhile.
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
    // A name that only the URL parser refuses must end like any other dial that cannot succeed: by `closed`.
    void new URL(url)
  } catch (error) {
    return deadConnection(address, handlers, messageOf(error))
  }
  const token = settings.token(address)
  const other: { remote: string; nodeNames?: readonly string[]; isReached?: boolean } = { remote: address }
  /** The other side has seen the certificate of this node, and has not answered yet. */
  let hasSentCertificate = false
  const wire = new Wire(null)
  const socket = new WebSocket(url, {
    ...commonOptions(settings),
    ...(tls === null ? {} : secureOptions(tls, address)),
    ...(token === null ? {} : { headers: { authorization: `Bearer ${token}` } }),
    generateMask: (mask) => void mask.fill(0),
    // The library tells of the socket only once the other program has answered.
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
  const { connection, attach, abort } = bindSocket(socket, { other, wire, settings })
  attach({
    opened: () => handlers.opened?.(),
    frame: (bytes) => handlers.frame(bytes),
    // In TLS 1.3 a side that refuses the certificate of the dialling side can only hang up.
    closed: (reason) =>
      handlers.closed(
        hasSentCertificate && reason.startsWith('ECONNRESET') ? `${reason}; ${REFUSED}` : reason,
      ),
  })
  socket.once('upgrade', ({ socket: raw }) => {
    hasSentCertificate = false
    wire.socket = raw
    if (tls?.between === 'nodes') other.nodeNames = nodeNamesOf(raw)
  })
  socket.once('unexpected-response', (_, response) => void readRefusal(response, abort))
  // The library's own limit begins anew with every byte that arrives.
  const opening = timers.after(settings.handshakeTimeoutMs, () =>
    abort('the opening handshake has timed out'),
  )
  for (const end of ['open', 'close']) socket.once(end, () => opening.cancel())
  return connection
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
  // Said here, as a variable of the environment could turn it off.
  return { ...context, checkServerIdentity, rejectUnauthorized: true }
}

/** Nodes move to other addresses. What counts is for which node the other side speaks. */
const checkServerIdentity = (_: string, { subjectaltname }: PeerCertificate): Error | undefined =>
  nodeNamesIn({ subjectAltName: subjectaltname }).length > 0
    ? undefined
    : new Error('its certificate names no node: it needs a URI such as quorate:node:n1')

/** Returns the nodes for which the other side of a socket has proved to speak; none without TLS. */
export function nodeNamesOf(socket: unknown): string[] {
  const certificate = socket instanceof TLSSocket ? socket.getPeerX509Certificate() : undefined
  return certificate === undefined ? [] : nodeNamesIn(certificate)
}

/** Tells people why a server did not open a WebSocket, in its own words. */
async function readRefusal(response: IncomingMessage, abort: (reason: string) => void): Promise<void> {
  let text = ''
  try {
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk
      if (text.length > REFUSAL_BYTES_MAX) break
    }
  } catch {
    // What came until then says enough.
  }
  const description = sanitizeText(text.trim())
  abort(`Unexpected server response: ${response.statusCode}${description === '' ? '' : `: ${description}`}`)
}

function deadConnection(remote: string, handlers: ConnectionHandlers, reason: string): Connection {
  void Promise.resolve().then(() => handlers.closed(reason))
  return { remote, bufferedBytes: 0, send: () => undefined, close: () => undefined }
}
