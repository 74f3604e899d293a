// Accepts TLS connections, plaintext connections, or both while a cluster is switching over. The first byte shows which a client uses.
import { createServer, type Server, type Socket } from 'node:net'
import { createSecureContext, type SecureContext, type SecureContextOptions, TLSSocket } from 'node:tls'
import { HandshakeQueue, type Timers } from '@quorate/runtime'
import { discardInput } from './discard-input.ts'
import { backgroundTimer, type PortRuntime } from '../state/port-runtime.ts'

export interface ListenerTls {
  /** Returns the certificate and key. The result is a new object whenever they have changed. */
  readonly credentials: () => SecureContextOptions
  /** If true, clients without TLS are accepted too. */
  readonly isOptional: boolean
  /** Called for each handshake that failed, with the address of the client. */
  readonly failed: (host: string, reason: string) => void
}

/** Gets the server before it listens. A listener for `connection` may call `refuse`, and that client then gets only an error. */
export type LimitConnections = (server: Server, refuse: (socket: object) => void) => void

export interface RedisListener {
  readonly server: Server
  /** Destroys the connections that `accept` has not got. */
  readonly close: () => void
}

/** The first byte of a TLS handshake (RFC 8446, 5.1). No command begins with it. */
const TLS_HANDSHAKE = 22
/**
 * How long a client may take for its TLS handshake, and then to send its first command. Some libraries open pooled connections early, and
 * send nothing until a health check up to 30 seconds later. A process that opens hundreds of TLS connections is silent for seconds too.
 */
export const FIRST_COMMAND_MS = 60_000
/** The TCP keep-alive delay. A client may disappear without closing its connection, so the kernel probes it. */
const KEEP_ALIVE_MS = 30_000
const TOO_MANY_CLIENTS = '-ERR max number of clients reached\r\n'
const NO_TLS = '-ERR this port requires TLS\r\n'

export function createListener(
  { clock, timers }: PortRuntime,
  tls: ListenerTls | null,
  limit: LimitConnections | undefined,
  accept: (socket: Socket) => void,
): RedisListener {
  const refused = new WeakSet<object>()
  /** Connections that are in their handshake, or are being refused. */
  const pending = new Set<Socket>()
  const handshakes = new HandshakeQueue({
    now: () => clock.monotonicMs(),
    endOfTurn: (run) => timers.endOfTurn(run),
  })
  const options = { allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }
  // `allowHalfOpen` is set because a client may close its sending side and keep reading, as `nc -N` does.
  const server = createServer(options)
  limit?.(server, (socket) => void refused.add(socket))
  server.on('connection', (socket) => {
    if (tls === null && !refused.has(socket)) return accept(socket)
    pending.add(socket)
    const timer = backgroundTimer(timers, FIRST_COMMAND_MS, () => socket.destroy())
    const ended = (): void => {
      timer.cancel()
      pending.delete(socket)
    }
    socket.on('error', () => undefined).once('close', ended)
    if (tls === null) return sendRefusal(socket, timers)
    detectTls(socket, tls, handshakes, (client) => {
      if (refused.has(socket)) return sendRefusal(client, timers)
      ended()
      accept(client)
    })
  })
  const close = (): void => {
    for (const socket of pending) socket.destroy()
  }
  return { server, close }
}

function sendRefusal(client: Socket, timers: Timers): void {
  client.on('error', () => undefined).end(TOO_MANY_CLIENTS)
  discardInput(client, timers, () => void client.destroy())
}

function detectTls(
  socket: Socket,
  tls: ListenerTls,
  handshakes: HandshakeQueue,
  accept: (socket: Socket) => void,
): void {
  // The port allows half-open connections, so a client that leaves early would keep its place until the timeout.
  const left = (): void => void socket.destroy()
  socket.once('end', left)
  socket.once('data', (first: Buffer) => {
    socket.off('end', left)
    if (first[0] === TLS_HANDSHAKE)
      return handshakes.add(socket, first, () => upgradeToTls(socket, tls, accept))
    socket.pause().unshift(first)
    if (!tls.isOptional) return void socket.end(NO_TLS, () => socket.destroy())
    accept(socket)
    socket.resume()
  })
}

function upgradeToTls(
  socket: Socket,
  { credentials, failed }: ListenerTls,
  accept: (socket: Socket) => void,
): void {
  const { remoteAddress = 'unknown' } = socket
  const client = new TLSSocket(socket, { isServer: true, secureContext: contextOf(credentials()) })
  const left = (): void => void client.destroy()
  client.once('end', left)
  const refused = ({ message }: Error): void => failed(remoteAddress, message)
  client.once('error', refused).once('secure', () => {
    client.off('error', refused).off('end', left)
    accept(client)
  })
}

const contexts = new WeakMap<SecureContextOptions, SecureContext>()

/** Caches the secure context, because creating it takes as long as executing several commands. */
function contextOf(options: SecureContextOptions): SecureContext {
  const context = contexts.get(options) ?? createSecureContext(options)
  contexts.set(options, context)
  return context
}
