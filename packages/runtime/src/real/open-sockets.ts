// Bounds how many connections the ports of this process accept together. What a process opens beyond its limit of open files fails, and a store
// that finds no descriptor for its next file halts its node.
import { openFilesMax } from './open-files.ts'

/** What is needed of a `Socket` of `node:net`. Programs that use the client may have no types of Node. */
interface Socket {
  readonly bytesRead: number
  once(event: 'close', listener: () => void): unknown
  off(event: 'close', listener: () => void): unknown
  destroy(): unknown
}

/** The same of a `Server`. */
interface Server {
  on(event: 'connection', listener: (socket: Socket) => void): unknown
  on(event: 'close', listener: () => void): unknown
}

/** The rest is for files, a fifth of the limit for those of LevelDB alone, and for connections that this process dials. */
const SOCKETS_OF_OPEN_FILES = 0.7
/** Each port has room for so many, whatever the others have taken: nodes have to reach each other, and operators the node. */
const RESERVED = 16
/** With a very low limit, it has room for this part of all. */
const RESERVED_FRACTION = 0.1

export interface PortLimits {
  /** The most that this port accepts, whatever room there is. */
  readonly connectionsMax?: number
  /** Called when a connection was closed because there was no room, once. */
  readonly full?: () => void
}

interface Port {
  readonly connectionsMax: number
  readonly full: () => void
  open: number
  hasReportedFull: boolean
}

/**
 * Where there is no room for one more, the connection goes that was opened first and has said nothing yet. So programs that only connect keep
 * nobody out. If all others have said something, the new one goes.
 */
export class OpenSockets {
  /** The most that all ports accept together. */
  readonly max: number
  readonly #reserved: number
  readonly #ports = new Set<Port>()
  /** Connections that had said nothing when they were last looked at, the oldest first, and what is to be called when one has ended. */
  readonly #silent = new Map<Socket, { readonly port: Port; readonly ended: () => void }>()

  constructor(max: number) {
    this.max = max
    this.#reserved = Math.min(RESERVED, Math.floor(max * RESERVED_FRACTION))
  }

  /** Holds for the connections that the server accepts from now on. */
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

  /** Closes the oldest silent connection of those ports. The newest is one of them, so there is one. */
  #close(acceptingPort: Port, isCandidate: (port: Port) => boolean): void {
    for (const [socket, { port, ended }] of this.#silent) {
      if (socket.bytesRead > 0) this.#silent.delete(socket)
      else if (isCandidate(port)) {
        // Its event comes later, and others may be accepted before.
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

/** The limit is that of the process, so all ports of all its nodes share it. */
export const openSockets: OpenSockets = new OpenSockets(Math.floor(openFilesMax() * SOCKETS_OF_OPEN_FILES))
