// Limits the total number of connections that this process accepts on all its ports. Otherwise connections could use up the open-file
// limit, and a node halts when its store cannot open a file.
import { openFilesMax } from './open-files.ts'

/**
 * The subset of `Socket` from `node:net` that this module needs. It is redeclared because programs that use the client may lack Node's type
 * definitions.
 */
interface Socket {
  readonly bytesRead: number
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

export interface PortLimits {
  /** The maximum number of connections on this port, even if the process could accept more. */
  readonly connectionsMax?: number
  /** Called the first time that a connection is closed because a limit was reached. */
  readonly full?: () => void
}

interface Port {
  readonly connectionsMax: number
  readonly full: () => void
  open: number
  hasReportedFull: boolean
}

/**
 * When a new connection exceeds the limit, closes the oldest connection that has not sent any data, so programs that merely connect cannot
 * lock out real clients. If all other connections have sent data, the new connection is closed.
 */
export class OpenSockets {
  /** The maximum number of connections across all ports. */
  readonly max: number
  readonly #reserved: number
  readonly #ports = new Set<Port>()
  /** Connections that had sent no data when last checked, oldest first, each with its port and close handler. */
  readonly #silent = new Map<Socket, { readonly port: Port; readonly ended: () => void }>()

  constructor(max: number) {
    this.max = max
    this.#reserved = Math.min(RESERVED, Math.floor(max * RESERVED_FRACTION))
  }

  /** Applies the limits to all connections that `server` accepts from now on. */
  limit(server: Server, { connectionsMax = Infinity, full = () => undefined }: PortLimits = {}): void {
    const port = { connectionsMax, full, open: 0, hasReportedFull: false }
    this.#ports.add(port)
    server.on('connection', (socket) => this.#opened(socket, port))
    server.on('close', () => this.#ports.delete(port))
  }

  #opened(socket: Socket, port: Port): void {
    const ended = (): void => {
      this.#silent.delete(socket)
      port.open -= 1
    }
    port.open += 1
    this.#silent.set(socket, { port, ended })
    socket.once('close', ended)
    if (port.open > port.connectionsMax) this.#close(port, (other) => other === port)
    else if (this.#isFull) this.#close(port, (other) => other.open > this.#reserved)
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
  #close(acceptingPort: Port, isCandidate: (port: Port) => boolean): void {
    for (const [socket, { port, ended }] of this.#silent) {
      if (socket.bytesRead > 0) this.#silent.delete(socket)
      else if (isCandidate(port)) {
        // Update the count now, because more connections may be accepted before the socket's `close` event fires.
        socket.off('close', ended)
        socket.destroy()
        ended()
        break
      }
    }
    if (!acceptingPort.hasReportedFull) acceptingPort.full()
    acceptingPort.hasReportedFull = true
  }
}

/** The open-file limit is per process, so all ports of all nodes in the process use this single instance. */
export const openSockets: OpenSockets = new OpenSockets(Math.floor(openFilesMax() * SOCKETS_OF_OPEN_FILES))
