// Accepts TLS connections, plaintext connections, or both while a cluster is switching over. The first byte shows which a client uses.
import { createServer, type Server, type Socket } from 'node:net'
import { createSecureContext, type SecureContext, type SecureContextOptions, TLSSocket } from 'node:tls'

export interface ListenerTls {
  /** Returns the certificate and key. The result is a new object whenever they have changed. */
  readonly credentials: () => SecureContextOptions
  /** If true, clients without TLS are accepted too. */
  readonly isOptional: boolean
  /** Called for each handshake that failed, with the address of the client. */
  readonly failed: (host: string, reason: string) => void
}

export interface RedisListener {
  readonly server: Server
  /** Destroys the connections that have not completed their handshake yet. */
  readonly close: () => void
}

/** The first byte of a TLS handshake (RFC 8446, 5.1). No command begins with it. */
const TLS_HANDSHAKE = 22
const HANDSHAKE_MS = 5_000
/**
 * How long a client may take to send its first command. The timeout is long because some libraries open pooled connections early, and send
 * nothing until a health check up to 30 seconds later.
 */
export const FIRST_COMMAND_MS = 60_000
/** The TCP keep-alive delay. A client may disappear without closing its connection, so the kernel probes it. */
const KEEP_ALIVE_MS = 30_000
const NO_TLS = '-ERR this port requires TLS\r\n'

export function createListener(tls: ListenerTls | null, accept: (socket: Socket) => void): RedisListener {
  /** Connections that have not completed their handshake. */
  const handshaking = new Set<Socket>()
  const options = { allowHalfOpen: true, keepAlive: true, keepAliveInitialDelay: KEEP_ALIVE_MS }
  // `allowHalfOpen` is set because a client may close its sending side and keep reading, as `nc -N` does.
  const server = createServer(options, (socket) => {
    if (tls === null) return accept(socket)
    handshaking.add(socket)
    socket.on('error', () => undefined).once('close', () => handshaking.delete(socket))
    detectTls(socket, tls, (client) => {
      handshaking.delete(socket)
      accept(client)
    })
  })
  const close = (): void => {
    for (const socket of handshaking) socket.destroy()
  }
  return { server, close }
}

function detectTls(socket: Socket, tls: ListenerTls, accept: (socket: Socket) => void): void {
  const firstByteTimer = destroyAfter(socket, tls.isOptional ? FIRST_COMMAND_MS : HANDSHAKE_MS)
  socket.once('data', (first: Buffer) => {
    clearTimeout(firstByteTimer)
    socket.pause().unshift(first)
    if (first[0] === TLS_HANDSHAKE) return upgradeToTls(socket, tls, accept)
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
  const handshake = destroyAfter(socket, HANDSHAKE_MS)
  const refused = ({ message }: Error): void => failed(remoteAddress, message)
  client.once('error', refused).once('secure', () => {
    clearTimeout(handshake)
    client.off('error', refused)
    accept(client)
  })
}

/** Destroys the socket after `ms`, unless the returned timer is cleared. */
function destroyAfter(socket: Socket, ms: number): NodeJS.Timeout {
  const timer = setTimeout(() => socket.destroy(), ms).unref()
  socket.once('close', () => clearTimeout(timer))
  return timer
}

const contexts = new WeakMap<SecureContextOptions, SecureContext>()

/** Caches the secure context, because creating it takes as long as executing several commands. */
function contextOf(options: SecureContextOptions): SecureContext {
  const context = contexts.get(options) ?? createSecureContext(options)
  contexts.set(options, context)
  return context
}
