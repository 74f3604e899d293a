// The servers behind one address. With TLS there are two, one of them for those who speak without it; the first byte tells who does.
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
import { sanitizeText } from '../origin-guard.ts'
import { certificateRefusal } from '../tls/refusal.ts'
import type { NetworkTls } from './options.ts'

export interface HttpHandlers {
  readonly request: RequestListener
  /** Without it, a request for an upgrade is one like others. */
  readonly upgrade?: (request: IncomingMessage, socket: Duplex, head: Buffer) => void
}

export interface HttpListener {
  /** The server that is to listen. */
  readonly tcpServer: Front
  /** Stops listening, and ends what has not become a WebSocket. `ended` is called when the last connection is gone. */
  readonly close: (ended?: () => void) => void
}

/** The same for a socket and for the TLS connection over it. */
const nameOf = ({ remoteAddress, remotePort }: Socket): string => `${remoteAddress} ${remotePort}`

/** The first byte of a TLS handshake (RFC 8446, 5.1). No HTTP request begins with it. */
const TLS_HANDSHAKE = 22

export function createHttpListener(options: ServerOptions, handlers: HttpHandlers): HttpListener {
  const server = withHandlers(createServer(options), handlers)
  return { tcpServer: server, close: (ended) => closeServer(server, ended) }
}

/** Opens a door for TLS. Others are let in if it is optional, and else are told what this port speaks. */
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
  const tcpServer = createFront(
    { keepAlive: options.keepAlive === true, keepAliveInitialDelay: options.keepAliveInitialDelay ?? 0 },
    (socket) => {
      const name = nameOf(socket)
      const late = (): void => void socket.destroy()
      handshaking.set(name, socket)
      // Somebody may always go away. Without this the process would end with him.
      socket.on('error', () => undefined).once('close', () => handshaking.delete(name))
      socket.setTimeout(handshakeTimeout, late).once('data', (first: Buffer) => {
        socket.setTimeout(0).off('timeout', late).pause().unshift(first)
        if (credentials.context !== context) secure.setSecureContext((context = credentials.context))
        const isSecure = first[0] === TLS_HANDSHAKE
        if (!isSecure) handshaking.delete(name)
        ;(isSecure ? secure : plain).emit('connection', socket)
        process.nextTick(() => socket.resume())
      })
    },
  )
  secure.on('secureConnection', (socket) => handshaking.delete(nameOf(socket)))
  secure.on('tlsClientError', (error, socket) =>
    tls.failed?.({ host: socket.remoteAddress ?? 'unknown', reason: sanitizeText(reasonOf(error, socket)) }),
  )
  // Both look for requests that take too long from the moment at which they listen, which is that of the front.
  tcpServer.on('listening', () => [secure, plain].map((server) => server.emit('listening')))
  const close = (ended?: () => void): void => {
    tcpServer.close(ended)
    for (const socket of handshaking.values()) socket.destroy()
    for (const server of [secure, plain]) closeServer(server)
  }
  return { tcpServer, close }
}

/** Node hangs up on a side whose certificate it does not believe, and tells that as an error of the connection. */
function reasonOf(error: Error & { readonly reason?: string }, { authorizationError }: TLSSocket): string {
  const code: unknown = authorizationError
  // What OpenSSL says is hidden in its message, between numbers and names of its files.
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
    // The other side may never end its half.
    socket.end(`${head.join('\r\n')}\r\n\r\n${REFUSAL}`, () => socket.destroy())
  },
}
