// Limits the total number of connections that this process accepts on all its ports. Otherwise connections could use up the open-file
// limit, and a node halts when its store cannot open a file.
import type { PortUsage } from '../network.ts'
import { acceptPriority } from './accept-priority.ts'
import { openFilesMax } from './open-files.ts'

/**
 * The subset of `Socket` from `node:net` that this module needs. It is redeclared because programs that use the client may lack Node's type
 * definitions.
 */
interface Socket {
  readonly bytesRead: number
  readonly remoteAddress?: string | undefined
  once(event: 'close', listener: () => void): unknown
  off(event: 'close', listener: () => void): unknown
  destroy(): unknown
}

/** The subset of `Server` from `node:net` that this module needs. */
interface Server {
  on(event: 'connection', listener: (socket: Socket) => void): unknown
  on(event: 'close', listener: () => void): unknown
}

/**
 * The fraction of the open-file limit that accepted connections may use. The rest is for outgoing connections and for files, of which
 * LevelDB alone gets a fifth of the limit.
 */
const SOCKETS_OF_OPEN_FILES = 0.7
/** The number of connections reserved for each port, so that peers and operators can reach the node however busy the other ports are. */
const RESERVED = 16
/** Caps each port's reserve at this fraction of the total, which matters only if the limit is very low. */
const RESERVED_FRACTION = 0.1
/** Refused connections that are still getting their error may exceed the limit by this fraction. */
const REFUSED_FRACTION = 0.02
const REFUSED_MAX = 256
const HOSTS_LISTED = 3

export interface PortLimits {
  /** The maximum number of connections on this port, even if the process could accept more. */
  readonly connectionsMax?: number
  /** Called the first time that a connection is closed because a limit was reached. */
  readonly full?: () => void
  /** Takes a new connection that exceeds a limit, to send it an error and close it. By default, the connection is destroyed. */
  readonly refuse?: (socket: object) => void
}

interface Port {
  readonly connectionsMax: number
  readonly full: () => void
  readonly refuse: PortLimits['refuse']
  /** The open connections of each host. Invariant: the counts are positive, and add up to `open`. */
  readonly hosts: Map<string, number>
  open: number
  dropped: number
}

/**
 * When a new connection exceeds the limit, closes the oldest connection that has not sent any data, so programs that merely connect cannot
 * lock out real clients. If all other connections have sent data, the new connection is closed.
 */
export class OpenSockets {
  readonly #readMax: () => number
  #max: number | undefined
  readonly #ports = new Set<Port>()
  /** Connections that had sent no data when last checked, oldest first, each with its port and close handler. */
  readonly #silent = new Map<Socket, { readonly port: Port; readonly ended: () => void }>()
  /** The connections that `refuse` has taken and not yet closed, oldest first. */
  readonly #refused = new Set<Socket>()

  /** Calls `readMax` only when a port needs the limit. A client opens no port, and on Deno it would need a permission to read the limit. */
  constructor(readMax: () => number) {
    this.#readMax = readMax
  }

  /** The maximum number of connections across all ports. */
  get max(): number {
    return (this.#max ??= this.#readMax())
  }

  get #reserved(): number {
    return Math.min(RESERVED, Math.floor(this.max * RESERVED_FRACTION))
  }

  /** Applies the limits to all connections that `server` accepts from now on. Returns a function that reports the port's usage. */
  limit(
    server: Server,
    { connectionsMax = Infinity, full = () => undefined, refuse }: PortLimits = {},
  ): () => PortUsage {
    const port = { connectionsMax, full, refuse, hosts: new Map<string, number>(), open: 0, dropped: 0 }
    this.#ports.add(port)
    server.on('connection', (socket) => this.#opened(socket, port))
    // Every real port passes through here, and no simulated one, whose run must not depend on the real length of a turn.
    server.on('connection', acceptPriority.accepted)
    server.on('close', () => this.#ports.delete(port))
    return () => this.#usageOf(port)
  }

  #usageOf(port: Port): PortUsage {
    let room = this.max
    for (const other of this.#ports) if (other !== port) room -= Math.max(other.open, this.#reserved)
    return {
      connections: port.open,
      connectionsMax: Math.min(port.connectionsMax, room),
      isLimitedByFiles: room <= port.connectionsMax,
      dropped: port.dropped,
      hosts: largestOf(port.hosts),
    }
  }

  #opened(socket: Socket, port: Port): void {
    const host = socket.remoteAddress ?? 'unknown'
    const ended = (): void => {
      this.#silent.delete(socket)
      count(port, host, -1)
    }
    count(port, host, 1)
    this.#silent.set(socket, { port, ended })
    socket.once('close', ended)
    if (port.open > port.connectionsMax) this.#close(socket, port, (other) => other === port)
    else if (this.#isFull) this.#close(socket, port, (other) => other.open > this.#reserved)
  }

  get #isFull(): boolean {
    let [taken, reserved] = [0, 0]
    for (const { open } of this.#ports) {
      taken += Math.max(0, open - this.#reserved)
      reserved += this.#reserved
    }
    return taken > this.max - reserved
  }

  /**
   * Closes the oldest connection on a candidate port that has not sent any data. The connection just accepted qualifies, so there is always
   * a match.
   */
  #close(accepted: Socket, acceptingPort: Port, isCandidate: (port: Port) => boolean): void {
    for (const [socket, { port, ended }] of this.#silent) {
      if (socket.bytesRead > 0) this.#silent.delete(socket)
      else if (isCandidate(port)) {
        // Update the count now, because more connections may be accepted before the socket's `close` event fires.
        socket.off('close', ended)
        if (socket === accepted) this.#refuse(socket, port)
        else socket.destroy()
        ended()
        break
      }
    }
    acceptingPort.dropped += 1
    if (acceptingPort.dropped === 1) acceptingPort.full()
  }

  #refuse(socket: Socket, { refuse }: Port): void {
    if (refuse === undefined) return void socket.destroy()
    const [oldest] = this.#refused
    if (oldest !== undefined && this.#refused.size >= Math.min(REFUSED_MAX, this.max * REFUSED_FRACTION)) {
      this.#refused.delete(oldest)
      oldest.destroy()
    }
    this.#refused.add(socket)
    socket.once('close', () => this.#refused.delete(socket))
    refuse(socket)
  }
}

function count(port: Port, host: string, change: 1 | -1): void {
  const connections = (port.hosts.get(host) ?? 0) + change
  port.open += change
  if (connections === 0) port.hosts.delete(host)
  else port.hosts.set(host, connections)
}

/** Avoids sorting all hosts, of which there may be thousands. */
function largestOf(hosts: ReadonlyMap<string, number>): PortUsage['hosts'] {
  let largest: PortUsage['hosts'] = []
  for (const [host, connections] of hosts)
    if (connections > (largest[HOSTS_LISTED - 1]?.connections ?? 0))
      largest = [...largest, { host, connections }]
        .toSorted((one, other) => other.connections - one.connections)
        .slice(0, HOSTS_LISTED)
  return largest
}

/** The open-file limit is per process, so all ports of all nodes in the process use this single instance. */
export const openSockets: OpenSockets = new OpenSockets(() =>
  Math.floor(openFilesMax() * SOCKETS_OF_OPEN_FILES),
)
