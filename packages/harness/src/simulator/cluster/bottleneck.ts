// One direction of a slow link, whose connections share its bandwidth. Frames arrive in parts, and a closed connection goes on sending for a
// while, as with real sockets.
import type { Connection, ConnectionHandlers, Network, Timers } from '@quorate/runtime'

/** After this long, the WebSocket transport destroys a socket whose close has not been acknowledged. */
const CLOSE_TIMEOUT_MS = 2_000
/** No frame of the protocol is empty, so an empty one stands for bytes that complete no frame. */
const PART = new Uint8Array(0)

export interface Bandwidth {
  readonly bytesPerMs: number
  /** The most that one connection sends before the next one has its turn. */
  readonly chunkBytes: number
  /** Kernels and proxies hold this much of a connection's backlog, which `bufferedBytes` therefore does not show. */
  readonly hiddenBytes: number
}

/** The bytes of one connection that have yet to pass. */
interface Flow {
  /** Counts the bottleneck's connections. */
  readonly number: number
  readonly connection: Connection
  readonly frames: Uint8Array[]
  bytes: number
  /** The bytes of the first frame that have passed. */
  offset: number
  isClosing: boolean
}

/** Lets a process send through the bottleneck that `bottleneckTo` gives for a host, if any. Both sides of a connection need one. */
export function withBottlenecks(
  network: Network,
  timers: Timers,
  bottleneckTo: (address: string) => Bottleneck | undefined,
): Network {
  return {
    dial: (address, handlers) => {
      const bottleneck = bottleneckTo(address)
      if (bottleneck === undefined) return network.dial(address, handlers)
      const end = new End(timers)
      end.handlers = handlers
      return end.attach(bottleneck, network.dial(address, end))
    },
    listen: (address, accept) =>
      network.listen(address, (connection) => {
        const bottleneck = bottleneckTo(connection.remote)
        if (bottleneck === undefined) return accept(connection)
        const end = new End(timers)
        end.handlers = accept(end.attach(bottleneck, connection))
        return end
      }),
  }
}

/** One side of a connection. It reports its own close at once, and does not wait for its backlog. */
class End implements ConnectionHandlers {
  /** Null once the close has been reported. */
  handlers: ConnectionHandlers | null = null
  readonly #timers: Timers
  #discard: (() => void) | null = null

  constructor(timers: Timers) {
    this.#timers = timers
  }

  attach(bottleneck: Bottleneck, connection: Connection): Connection {
    const { limited, ended } = bottleneck.limit(connection, () => {
      const { handlers } = this
      this.handlers = null
      this.#timers.endOfTurn(() => handlers?.closed('closed by this side'))
    })
    this.#discard = ended
    return limited
  }

  opened(): void {
    this.handlers?.opened?.()
  }

  frame(bytes: Uint8Array): void {
    if (bytes.length === 0) this.handlers?.receiving?.()
    else this.handlers?.frame(bytes)
  }

  closed(reason: string): void {
    const { handlers } = this
    this.handlers = null
    this.#discard?.()
    handlers?.closed(reason)
  }
}

export class Bottleneck {
  bandwidth: Bandwidth = { bytesPerMs: Infinity, chunkBytes: Infinity, hiddenBytes: 0 }
  carriedBytes = 0
  readonly #timers: Timers
  /** The flows that have bytes, in the order of their next turns. */
  readonly #flows = new Set<Flow>()
  #isBusy = false
  #connections = 0
  /** The flows up to this number stand still. */
  #stalledUpTo = 0

  constructor(timers: Timers) {
    this.#timers = timers
  }

  /** Returns a connection that sends through this bottleneck and calls `closed` in its `close`, and a function that discards its backlog. */
  limit(connection: Connection, closed: () => void): { limited: Connection; ended: () => void } {
    const flow: Flow = {
      number: (this.#connections += 1),
      connection,
      frames: [],
      bytes: 0,
      offset: 0,
      isClosing: false,
    }
    const bufferedBytes = (): number => Math.max(0, flow.bytes - this.bandwidth.hiddenBytes)
    const ended = (): void => {
      flow.isClosing = true
      this.#flows.delete(flow)
      connection.close()
    }
    const limited: Connection = {
      remote: connection.remote,
      token: connection.token,
      get bufferedBytes() {
        return bufferedBytes()
      },
      send: (frame) => {
        if (flow.isClosing) return
        flow.frames.push(frame)
        flow.bytes += frame.length
        this.#flows.add(flow)
        this.#carry()
      },
      close: () => {
        flow.isClosing = true
        closed()
        if (flow.bytes === 0) ended()
        else this.#timers.after(CLOSE_TIMEOUT_MS, ended)
      },
      abort: ended,
    }
    return { limited, ended }
  }

  /** Stops the connections that are open now, as a firewall does that forgets them, or all connections, or none. */
  stall(which: 'open' | 'all' | 'none'): void {
    this.#stalledUpTo = { open: this.#connections, all: Infinity, none: 0 }[which]
    this.#carry()
  }

  #carry(): void {
    const flow = this.#isBusy ? undefined : [...this.#flows].find(({ number }) => number > this.#stalledUpTo)
    if (flow === undefined) return
    this.#isBusy = true
    const bytes = Math.min(flow.bytes, this.bandwidth.chunkBytes)
    this.#timers.after(bytes / this.bandwidth.bytesPerMs, () => {
      this.#isBusy = false
      this.carriedBytes += bytes
      if (this.#flows.delete(flow)) this.#deliver(flow, bytes)
      this.#carry()
    })
  }

  #deliver(flow: Flow, bytes: number): void {
    const { connection, frames } = flow
    flow.bytes -= bytes
    flow.offset += bytes
    if (flow.offset < (frames[0]?.length ?? 0)) connection.send(PART)
    for (let frame = frames[0]; frame !== undefined && frame.length <= flow.offset; frame = frames[0]) {
      flow.offset -= frame.length
      frames.shift()
      connection.send(frame)
    }
    if (flow.bytes > 0) this.#flows.add(flow)
    else if (flow.isClosing) connection.close()
  }
}
