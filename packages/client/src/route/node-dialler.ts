// Opens the connections to nodes. If a node's advertised address cannot be reached, one of the application's endpoints may still lead to
// that node, as a forwarded port does (docs/operations/start.md, "Forwarded ports").
import type { Connection, ConnectionHandlers } from '@quorate/runtime'
import type { ClientRuntime } from '../runtime.ts'
import { EndpointFallback } from './endpoint-fallback.ts'
import { dialWithHello } from './hello.ts'
import type { Topology } from './topology.ts'

export class NodeDialler {
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  /** The name of the node that last answered at each seed. A load balancer may choose another node for the next connection. */
  readonly #nodeAt = new Map<string, string>()
  #hasReachedAdvertised = false

  constructor(runtime: ClientRuntime, topology: Topology) {
    this.#runtime = runtime
    this.#topology = topology
  }

  /** Connects and sends the hello. The caller sends nothing before the node's first frame. */
  dial(address: string, handlers: Omit<ConnectionHandlers, 'opened'>): Connection {
    const nodes = this.#namesAt(address)
    const dial = (to: string, own: ConnectionHandlers): Connection =>
      dialWithHello(this.#runtime.network, to, this.#topology, {
        ...own,
        opened: () => {
          this.#hasReachedAdvertised ||= this.#namesAt(to).length > 0
          own.opened?.()
        },
      })
    const seeds =
      nodes.length === 0 ? [] : this.#topology.seeds.filter((seed) => this.#namesAt(seed).length === 0)
    const likely = seeds.filter((seed) => this.#mayLeadTo(nodes, seed))
    const unknown = seeds.filter((seed) => !likely.includes(seed) && !this.#nodeAt.has(seed))
    if (likely.length + unknown.length === 0) return dial(address, handlers)
    const isWanted = (endpoint: string, node: string | null): boolean => {
      if (node !== null) this.answered(endpoint, node)
      return this.#hasAnsweredAs(nodes, endpoint)
    }
    return new EndpointFallback(
      address,
      { likely, unknown },
      { timers: this.#runtime.timers, dial, isWanted },
      handlers,
    )
  }

  /** Records a welcome, after the topology has adopted its map. */
  answered(address: string, node: string): void {
    if (!this.#topology.seeds.includes(address)) return
    this.#nodeAt.set(address, node)
    this.#hasReachedAdvertised ||= this.#namesAt(address).length > 0
  }

  /**
   * A client outside the cluster's network tries all its endpoints. Inside, an unreachable node is probably down, and asking a load
   * balancer for it would only delay the search for its successor.
   */
  #mayLeadTo(nodes: readonly string[], seed: string): boolean {
    return !this.#hasReachedAdvertised || this.#hasAnsweredAs(nodes, seed)
  }

  #hasAnsweredAs(nodes: readonly string[], seed: string): boolean {
    return nodes.some((node) => node === this.#nodeAt.get(seed))
  }

  /** Returns the names of the nodes that advertise the address. */
  #namesAt(address: string): string[] {
    return (
      this.#topology.map?.nodes.flatMap(({ name, clientAddress }) =>
        clientAddress === address ? name : [],
      ) ?? []
    )
  }
}
