// Gives a network in memory the timing of TCP: a lost packet holds up its connection, and is repeated with exponential backoff (RFC 6298).
// The hub's own partitions deliver everything as soon as they heal, and so hide the cost of keeping an old connection or an old dial.
// Acknowledgements are never lost, and there is neither fast retransmit nor congestion control.
import type { Connection, ConnectionHandlers, Network, Timers, VirtualTime } from '@quorate/runtime'
import type { MemoryHub } from '@quorate/transport'
import { VirtualProcess } from './virtual-process.ts'

/** Linux's first timeouts for data on a fast network, and for a SYN. */
const DATA_TIMEOUT_MS = 200
const SYN_TIMEOUT_MS = 1_000

export class Retransmissions {
  /** Decides the fate of each packet. Clients lose none. */
  loses: (from: string, to: string) => boolean = () => false
  /** The dialled connections that have not ended, whether open or not. */
  readonly connections = new Set<ConnectionHandlers>()
  readonly #timers: Timers

  /** Affects the processes that start from now on. */
  constructor({ hub, time }: { readonly hub: MemoryHub; readonly time: VirtualTime }) {
    this.#timers = new VirtualProcess(time).timers
    const networkFor = hub.networkFor.bind(hub)
    hub.networkFor = (host, token) => {
      const network = networkFor(host, token)
      if (host.startsWith('client')) return network
      return { ...network, dial: (address, handlers) => this.#dial(network, host, address, handlers) }
    }
  }

  #dial(network: Network, here: string, address: string, handlers: ConnectionHandlers): Connection {
    const [there = ''] = address.split(':')
    const syn = this.#stream(SYN_TIMEOUT_MS, () => this.loses(here, there) || this.loses(there, here))
    const out = this.#stream(DATA_TIMEOUT_MS, () => this.loses(here, there))
    const back = this.#stream(DATA_TIMEOUT_MS, () => this.loses(there, here))
    const receive = (deliver: () => void): void => back(() => this.connections.has(handlers) && deliver())
    let inner: Connection | null = null
    const upgrade = (): void => {
      if (!this.connections.has(handlers)) return
      inner = network.dial(address, {
        opened: () => receive(() => handlers.opened?.()),
        frame: (bytes) => {
          const copy = bytes.slice()
          receive(() => handlers.frame(copy))
        },
        closed: (reason) => back(() => this.connections.delete(handlers) && handlers.closed(reason)),
      })
    }
    this.connections.add(handlers)
    syn(() => out(upgrade))
    return {
      remote: address,
      bufferedBytes: 0,
      send: (frame) => out(() => inner?.send(frame)),
      close: () => {
        this.connections.delete(handlers)
        out(() => inner?.close())
      },
    }
  }

  /** Returns a function that sends in order. Everything that waits behind a lost packet arrives with it. */
  #stream(firstTimeoutMs: number, isLost: () => boolean): (arrive: () => void) => void {
    const waiting: (() => void)[] = []
    const transmit = (timeoutMs: number): void => {
      if (isLost()) this.#timers.after(timeoutMs, () => transmit(2 * timeoutMs))
      else for (const arrive of waiting.splice(0)) arrive()
    }
    return (arrive) => {
      if (waiting.push(arrive) === 1) transmit(firstTimeoutMs)
    }
  }
}
