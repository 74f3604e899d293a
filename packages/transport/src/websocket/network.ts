// Implements `Network` over WebSocket (ws). It sends no pings, because the layer above monitors the liveness of peers.
import type { IncomingHttpHeaders, IncomingMessage, RequestListener, ServerOptions } from 'node:http'
import type { AddressInfo, Server } from 'node:net'
import {
  type Connection,
  type ConnectionHandlers,
  LISTEN_BACKLOG,
  type NetworkListener,
  type Network,
  NetworkError,
  openSockets,
} from '@quorate/runtime'
import { WebSocketServer } from 'ws'
import { formatAddress, parseAddress } from '../address.ts'
import { acceptDirectChannel } from '../direct/pairing.ts'
import { OriginGuard } from '../origin-guard.ts'
import { type RemoteInfo, WebSocketConnection } from './connection.ts'
import { Dialler, nodeNamesOf } from './dial.ts'
import { type HttpHandlers, createHttpListener, createHttpsListener } from './http-listener.ts'
import {
  type WebSocketNetworkOptions,
  type WebSocketSettings,
  CLIENT_HEADER,
  commonOptions,
  webSocketSettings,
} from './options.ts'
import { Wire } from './wire.ts'

/** How often the server checks for handshakes that have timed out. */
const HANDSHAKE_CHECK_MS = 500
const KEEP_ALIVE_MS = 30_000
const plainText = { 'Content-Type': 'text/plain' }

/**
 * Returns a network of real connections. Throws a RangeError if an allowed origin is invalid. Frames are sent as uncompressed binary
 * WebSocket messages.
 *
 * The dialling side uses an all-zero mask, which costs nothing and which every receiver accepts. This departs from RFC 6455, 5.3, which
 * requires an unpredictable mask so that a web page cannot craft bytes that a proxy would mistake for a request (10.3). That risk does not
 * apply, because the dialling side is not a browser and a private network has no such proxy.
 */
export function createWebSocketNetwork(options: WebSocketNetworkOptions = {}): Network {
  const settings = webSocketSettings(options)
  const dialler = new Dialler(settings)
  return {
    dial: (address, handlers) => dialler.dial(address, handlers),
    listen: (address, accept) => listen(address, accept, settings),
  }
}

async function listen(
  address: string,
  accept: (connection: Connection) => ConnectionHandlers,
  settings: WebSocketSettings,
): Promise<NetworkListener> {
  const { host, port } = parseAddress(address)
  let bound = address
  let listensAt: string | undefined
  const originGuard = new OriginGuard(settings.allowOrigins, (origin) =>
    settings.pageRefused({ origin, address: bound }),
  )
  const sockets = new WebSocketServer({
    ...commonOptions(settings),
    noServer: true,
    clientTracking: false,
    verifyClient: ({ req }, decide) => {
      const refusal = originGuard.refusalOf(req.headers)
      if (refusal === null) decide(true)
      else decide(false, 403, refusal, plainText)
    },
  })
  sockets.on('headers', (headers, request) => {
    if (CLIENT_HEADER in request.headers) headers.push(`${CLIENT_HEADER}: 1`)
  })
  const options = serverOptions(settings)
  const handlers = {
    request: onlyWebSocket(originGuard),
    upgrade: (request, socket, head) => {
      sockets.handleUpgrade(request, socket, head, (opened) => {
        if (!(CLIENT_HEADER in request.headers)) settings.tls?.peerSockets?.add(socket)
        const other = { ...callerOf(request, settings), listensAt }
        const wire = new Wire(socket)
        if (settings.direct || other.isClient === true)
          acceptDirectChannel(request.socket, settings.maxFrameBytes, wire)
        const mayDefer = settings.servesClients || other.isClient === true
        const connection = new WebSocketConnection(opened, { other, wire, settings, mayDefer })
        connection.attach(accept(connection))
      })
    },
  } satisfies HttpHandlers
  const { tls } = settings
  const connectionsMax = Math.min(settings.connectionsMax, openSockets.max)
  const httpListener =
    tls === null ? createHttpListener(options, handlers) : createHttpsListener(options, handlers, tls)
  const { tcpServer } = httpListener
  const usage = openSockets.limit(tcpServer, {
    connectionsMax,
    full: () => settings.connectionDropped({ address: bound, connectionsMax }),
  })
  await bind(tcpServer, host, port)
  const own = tcpServer.address() as AddressInfo
  bound = formatAddress(host, own.port)
  listensAt = isEveryAddress(own) ? undefined : own.address
  return {
    address: bound,
    usage,
    // Stops accepting connections. The port is free when the promise resolves. Accepted connections stay open until they are closed
    // individually, so do not wait for the server's `close` event, which fires only after all of them have closed.
    close: () => {
      sockets.close()
      httpListener.close()
      return Promise.resolve()
    },
  }
}

const serverOptions = (settings: WebSocketSettings): ServerOptions => ({
  // These timeouts keep a client that never finishes its request from holding a socket forever.
  headersTimeout: settings.handshakeTimeoutMs,
  requestTimeout: settings.handshakeTimeoutMs,
  connectionsCheckingInterval: HANDSHAKE_CHECK_MS,
  // Enable TCP keep-alive, because a peer may disappear without closing its connection.
  keepAlive: true,
  keepAliveInitialDelay: KEEP_ALIVE_MS,
})

const isEveryAddress = ({ address }: AddressInfo): boolean => address === '0.0.0.0' || address === '::'

/** Rejects plain HTTP requests, with status 403 for a disallowed origin and 426 otherwise. */
const onlyWebSocket =
  (originGuard: OriginGuard): RequestListener =>
  (request, response) => {
    const refusal = originGuard.refusalOf(request.headers)
    const headers = { ...plainText, connection: 'close' }
    response.writeHead(refusal === null ? 426 : 403, headers).end(refusal ?? 'This port speaks WebSocket.\n')
  }

function bind(server: Server, host: string, port: number): Promise<void> {
  return new Promise((resolve, reject) => {
    server.on('error', (error: NodeJS.ErrnoException) => {
      reject(new NetworkError(error.code ?? 'EUNKNOWN', error.message, { cause: error }))
    })
    // For `::`, omit the host. Node then listens on all IPv4 and IPv6 addresses, and falls back to IPv4 if the machine has no IPv6.
    // Without `exclusive`, the workers of `node:cluster` would share one port, and a client would reach any of their nodes.
    server.listen({ port, backlog: LISTEN_BACKLOG, exclusive: true, ...(host !== '::' && { host }) }, resolve)
  })
}

/** Returns whether the token contains only characters that can be sent in an `Authorization` header. */
export const canBeBearer = (token: string): boolean => /^[\x21-\x7E]+$/.test(token)

/** Returns the bearer token from the request headers, if any (RFC 6750, 2.1). */
export const bearerOf = ({ authorization = '' }: IncomingHttpHeaders): string | undefined =>
  /^Bearer +(\S+)$/i.exec(authorization)?.[1]

/** Returns the dialling side's address, token and authenticated node names. */
function callerOf({ socket, headers }: IncomingMessage, { tls }: WebSocketSettings): RemoteInfo {
  const token = bearerOf(headers)
  return {
    remote: formatAddress(socket.remoteAddress ?? 'unknown', socket.remotePort ?? 0),
    ...(token === undefined ? {} : { token }),
    ...(CLIENT_HEADER in headers && { isClient: true }),
    ...(tls?.between === 'nodes' && 'encrypted' in socket ? { nodeNames: nodeNamesOf(socket) } : {}),
  }
}
