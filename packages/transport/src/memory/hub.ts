// A network in memory: hosts with labels, ordered streams between them, faults on demand. Deterministic for given timers and chance.
import { type Network, NetworkError, type Random, type Timers } from '@quorate/runtime'
import { formatAddress, parseAddress } from '../address.ts'
import { type Bound, MemoryConnection } from './connection.ts'
import {
  createFaults,
  type FrameFault,
  type BlackHolePredicate,
  type Incarnation,
  type LinkPredicate,
} from './faults.ts'

export interface MemoryNetworkOptions {
  readonly timers: Timers
  /** Decides which frames on their way a crash loses. */
  readonly random: Random
  /** How long a frame takes without a fault, ms. Default 0: it arrives in a later turn. */
  readonly latencyMs?: number
  /** How long a dial to a host behind a partition may hang before it ends, ms. Default 5,000. */
  readonly dialTimeoutMs?: number
  /** Overwrites the bytes of a frame once its receiver returned, so that a receiver that kept a view is found out. Default true. */
  readonly scribble?: boolean
}

export interface MemoryHub {
  /**
   * Returns the network as the process `host` sees it. After `disconnect(host)` this object is as dead as its process: it calls no
   * handler, and a listen or dial never answers. The next incarnation asks for a network of its own.
   */
  networkFor(host: string): Network
  /**
   * Lets `fault` decide on every frame from now on; null ends that. On links for which `lossy` (default: none) returns true, each
   * delivery goes its own way: frames are lost, repeated and overtake each other. All other links are streams like TCP's: the longest
   * delay counts, order is kept, nothing is repeated, and a lost frame breaks the connection.
   */
  setFault(fault: FrameFault | null, lossy?: LinkPredicate): void
  /**
   * Partitions the network: nothing passes between hosts for which the predicate returns true. Frames on streams wait (as TCP
   * retransmits) and go on when the partition heals; on lossy links they are lost. Dials hang. null heals everything.
   */
  partition(severed: LinkPredicate | null): void
  /**
   * As a partition, for one direction of single connections: others between the same hosts go on. A later dial gets through, unless the
   * predicate returns true for it as well. null heals everything.
   */
  blackHole(holed: BlackHolePredicate | null): void
  /** Crashes a process: its listeners vanish, its handlers are never called again, and the other sides see a close. */
  disconnect(host: string): void
  /** Breaks every connection between two hosts for which the predicate returns true: both sides see a close. */
  cut(broken: LinkPredicate): void
}

const DIAL_TIMEOUT_MS = 5_000
const PORT_FIRST = 40_000
const PORT_LAST = 65_535

export function createMemoryNetwork(options: MemoryNetworkOptions): MemoryHub {
  const faults = createFaults(options.latencyMs ?? 0)
  const incarnations = new Map<string, Incarnation>()
  const bound = new Map<string, Bound>()
  const ports = { last: PORT_FIRST }

  const current = (host: string): Incarnation => {
    const known = incarnations.get(host)
    if (known !== undefined) return known
    const fresh: Incarnation = { host, alive: true }
    incarnations.set(host, fresh)
    return fresh
  }

  const networkFor = (host: string): Network => {
    const owner = current(host)
    return {
      dial: (address, handlers) => {
        const connection = new MemoryConnection({
          faults,
          timers: options.timers,
          dialTimeoutMs: options.dialTimeoutMs ?? DIAL_TIMEOUT_MS,
          scribble: options.scribble ?? true,
          address,
          dialler: owner,
          handlers,
          find: () => bound.get(address),
        })
        return connection.diallingSide()
      },
      listen: async (address, accept) => {
        if (!owner.alive) return new Promise(() => undefined)
        const boundAddress = allocateAddress(address, bound, ports)
        bound.set(boundAddress, { owner, accept })
        return {
          address: boundAddress,
          close: () => {
            if (bound.get(boundAddress)?.accept === accept) bound.delete(boundAddress)
            return Promise.resolve()
          },
        }
      },
    }
  }

  return {
    networkFor,
    setFault: (fault, lossy) => faults.set(fault, lossy),
    partition: (severed) => faults.partition(severed),
    blackHole: (holed) => faults.blackHole(holed),
    disconnect: (host) => {
      const crashed = incarnations.get(host)
      if (crashed === undefined) return
      crashed.alive = false
      incarnations.delete(host)
      for (const [address, entry] of bound) if (entry.owner === crashed) bound.delete(address)
      faults.each((link) => link.crashed(crashed, options.random.next() < 0.5))
    },
    cut: (broken) => faults.each((link) => link.cut(broken)),
  }
}

/** Returns the address to bind: the given one, or for port 0 the next free one. */
function allocateAddress(
  address: string,
  bound: ReadonlyMap<string, Bound>,
  ports: { last: number },
): string {
  const { host, port } = parseAddress(address)
  if (port !== 0) {
    if (bound.has(address)) throw new NetworkError('EADDRINUSE', `${address} is in use`)
    return address
  }
  for (let tries = PORT_FIRST; tries <= PORT_LAST; tries += 1) {
    ports.last = ports.last === PORT_LAST ? PORT_FIRST : ports.last + 1
    const boundAddress = formatAddress(host, ports.last)
    if (!bound.has(boundAddress)) return boundAddress
  }
  throw new NetworkError('EADDRINUSE', `no free port at ${host}`)
}
