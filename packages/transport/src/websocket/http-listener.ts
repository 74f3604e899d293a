// The HTTP servers for one listening address. With TLS, there is an HTTPS server and a plaintext server, and a connection's first byte
// selects between them.
import {
  createServer,
  type IncomingMessage,
  type RequestListener,
  type Server,
  type ServerOptions,
} from 'node:http'
import { createServer as createSecureServer } from 'node:https'
import { createServer as createFront, type Server as Front, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import type { TLSSocket } from 'node:tls'
import { HandshakeQueue } from '@quorate/runtime'
import { sanitizeText } from '../origin-guard.ts'
import { certificateRefusal } from '../tls/refusal.ts'
import type { NetworkTls } from './options.ts'

export interface HttpHandlers {
  readonly request: RequestListener
  /** If omitted, upgrade requests are handled like ordinary requests. */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

export interface HttpListener {
  /** The server on which the caller must call `listen`. */
  readonly tcpServer: Front
  /**
   * Stops listening and closes all connections that have not been upgraded to WebSockets. `ended` is called when the last connection has
   * closed.
   */
  readonly close: (ended?: () => void) => void
}

/** Returns a key that is the same for a TCP socket and the TLS socket that wraps it. */
const nameOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`

/** The first byte of a TLS handshake (RFC 8446, 5.1). No HTTP request begins with it. */
const TLS_HANDSHAKE = 22

export function createHttpListener(options: ServerOptions, handlers: HttpHandlers): HttpListener {
  const server = withHandlers(createServer(options), handlers)
  return { tcpServer: server, close: (ended) => closeServer(server, ended) }
}

/**
 * Creates a TLS listener. Plaintext clients are served if TLS is optional, and otherwise get an error explaining that the port requires
 * TLS.
 */
export function createHttpsListener(
  options: ServerOptions,
  handlers: HttpHandlers,
  tls: NetworkTls,
): HttpListener {
  const { credentials, between, optional = false } = tls
  const handshakeTimeout = options.headersTimeout ?? 0
  let { context } = credentials
  const clientAuth = between === 'nodes' ? { requestCert: true, rejectUnauthorized: true } : {}
  const secure = withHandlers(
    createSecureServer({ ...options, ...context, ...clientAuth, handshakeTimeout }),
    handlers,
  )
  const plain = withHandlers(createServer(options), optional ? handlers : tlsOnlyHandlers)
  const handshaking = new Map<string, Socket>()
  const handshakes = new HandshakeQueue()
  const tcpServer = createFront(
    { keepAlive: options.keepAlive === true, keepAliveInitialDelay: options.keepAliveInitialDelay ?? 0 },
    (socket) => {
      const name = nameOf(socket)
      const late = (): void => void socket.destroy()
      handshaking.set(name, socket)
      // A client may disconnect at any time. Without an error listener, that would crash the process.
      socket.on('error', () => undefined).once('close', () => handshaking.delete(name))
      socket.setTimeout(handshakeTimeout, late).once('data', (first: Buffer) => {
        socket.setTimeout(0).off('timeout', late)
        if (credentials.context !== context) secure.setSecureContext((context = credentials.context))
        if (first[0] === TLS_HANDSHAKE) return handshakes.add(socket, first, () => handOver(socket, secure))
        handshaking.delete(name)
        socket.pause().unshift(first)
        handOver(socket, plain)
      })
    },
  )
  secure.on('secureConnection', (socket) => handshaking.delete(nameOf(socket)))
  secure.on('tlsClientError', (error, socket) =>
    tls.failed?.({ host: socket.remoteAddress ?? 'unknown', reason: sanitizeText(reasonOf(error, socket)) }),
  )
  // Forward `listening` to the inner servers, which never listen themselves but start enforcing request timeouts only on that event.
  tcpServer.on('listening', () => [secure, plain].map((server) => server.emit('listening')))
  const close = (ended?: () => void): void => {
    tcpServer.close(ended)
    for (const socket of handshaking.values()) socket.destroy()
    for (const server of [secure, plain]) closeServer(server)
  }
  return { tcpServer, close }
}

function handOver(socket: Socket, server: Front): void {
  server.emit('connection', socket)
  process.nextTick(() => socket.resume())
}

/**
 * Describes a failed TLS handshake. Node reports a rejected client certificate as a generic connection error, so `authorizationError` is
 * checked first.
 */
function reasonOf(error: Error & { readonly reason?: string }, { authorizationError }: TLSSocket): string {
  const code: unknown = authorizationError
  // Prefer `reason`, because OpenSSL's full message buries it among error numbers and source file names.
  return typeof code === 'string' ? certificateRefusal(code) : (error.reason ?? error.message)
}

function withHandlers<Kind extends Server>(server: Kind, { request, upgrade }: HttpHandlers): Kind {
  server.on('request', request)
  if (upgrade !== undefined) server.on('upgrade', upgrade)
  return server
}

function closeServer(server: Server, ended?: () => void): void {
  server.close(ended)
  server.closeAllConnections()
}

const REFUSAL = 'this port speaks TLS only\n'
const tlsOnlyHandlers: HttpHandlers = {
  request: (_, response) => {
    response.writeHead(400, { 'content-type': 'text/plain', connection: 'close' }).end(REFUSAL)
  },
  upgrade: (_, socket) => {
    const head = ['HTTP/1.1 400 Bad Request', 'Connection: close', `Content-Length: ${REFUSAL.length}`]
    // Destroy the socket after writing, because the peer may never close its side.
    socket.end(`${head.join('\r\n')}\r\n\r\n${REFUSAL}`, () => socket.destroy())
  },
}
