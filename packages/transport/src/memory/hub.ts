// An in-memory network with labelled hosts, ordered streams and fault injection. It is deterministic for given timers and randomness.
import { type Network, NetworkError, type Random, type Timers } from '@quorate/runtime'
import { formatAddress, parseAddress } from '../address.ts'
import { type Bound, MemoryConnection } from './connection.ts'
import {
  createFaults,
  type FrameFault,
  type BlackHolePredicate,
  type Incarnation,
  type LinkDistance,
  type LinkPredicate,
} from './faults.ts'

export interface MemoryNetworkOptions {
  readonly timers: Timers
  /** Decides which in-flight frames are lost in a crash. */
  readonly random: Random
  /** The latency of a frame without faults, in ms. Default: 0, which still delivers the frame in a later event loop turn. */
  readonly latencyMs?: number
  /** The timeout for dialling a host across a partition, in ms. Default: 5,000. */
  readonly dialTimeoutMs?: number
  /** Overwrites each frame that is valid only during its handler, to expose receivers that wrongly keep the view. Default: true. */
  readonly scribble?: boolean
}

export interface MemoryHub {
  /**
   * Returns the network for the process `host`. After `disconnect(host)`, the returned object calls no more handlers, and its `listen` and
   * `dial` never complete. A restarted process must call `networkFor` again. Its dials present `token`.
   */
  networkFor(host: string, token?: string): Network
  /**
   * Applies `fault` to every frame from now on. Null removes the fault.
   * - On links for which `lossy` returns true (default: none), frames can be lost, duplicated and reordered.
   * - All other links behave like TCP. Each frame is delivered exactly once and in order, after the longest delay that `fault` returns for
   *   it. A lost frame breaks the connection.
   *
   * `distance` tells how much of those delays is fixed. On a lossy link, a close takes that much longer too.
   */
  setFault(fault: FrameFault | null, lossy?: LinkPredicate, distance?: LinkDistance): void
  /**
   * Partitions the hosts for which the predicate returns true. On TCP-like links, frames are held and delivered when the partition heals,
   * as with retransmission. On lossy links, frames are lost. Dials hang. Null heals all partitions.
   */
  partition(severed: LinkPredicate | null): void
  /**
   * Like `partition`, but blocks one direction of individual connections. Other connections between the same hosts keep working, as do new
   * connections unless the predicate matches them too. Null removes all black holes.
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

  const networkFor = (host: string, token?: string): Network => {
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
          token,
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
    setFault: (fault, lossy, distance) => faults.set(fault, lossy, distance),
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

/** Returns the address to bind. Port 0 is replaced with the next free port. */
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
