// Fetches a newer shard map. One refresh serves all operations that found the map outdated.
import { decodeServerFrame, type ShardMap } from '@quorate/protocol'
import type { Connection, Timer } from '@quorate/runtime'
import { CONNECT_STAGGER_MS, MAP_REFRESH_MS_MAX, MAP_REFRESH_MS_MIN, WELCOME_TIMEOUT_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { dialWithHello } from './hello.ts'
import type { Topology } from './topology.ts'

export interface MapRefreshOwner {
  /** Receives the map that a node sent. Throws if the map belongs to another cluster. */
  map(map: ShardMap): void
  /** The node with this name has sent that map from the address. */
  identified(address: string, node: string): void
  /** No node has sent a map; nodes of another cluster have answered at the `foreign` addresses. Returns true if another refresh is needed. */
  refreshFailed(foreign: ReadonlySet<string>): boolean
}

/**
 * Fetches the shard map by opening a new connection, because a node sends its map on connect and on every change, but never on request.
 *
 * A refresh tries the nodes in turn until one responds. It does not wait for an unresponsive node, because most addresses may be obsolete.
 * At most one node is tried every 100 ms, however many replies report an outdated map.
 */
export class MapRefresh {
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  readonly #owner: MapRefreshOwner
  readonly #connections = new Set<Connection>()
  /** The addresses at which this refresh found another cluster. */
  readonly #foreign = new Set<string>()
  /** The number of nodes that this refresh has yet to try. */
  #remainingNodes = 0
  #next = 0
  /** Fires when the next node should be tried, or when the last node times out. */
  #timer: Timer | null = null
  #lastStart = Number.NEGATIVE_INFINITY
  /** Since when all refreshes have failed at every node, in monotonic ms. Reset to null when any node responds. */
  #failingSince: number | null = null
  /** The minimum interval between the starts of two refreshes. It grows while no node responds. */
  #pauseMs = MAP_REFRESH_MS_MIN
  #stopped = false

  constructor(runtime: ClientRuntime, topology: Topology, owner: MapRefreshOwner) {
    this.#runtime = runtime
    this.#topology = topology
    this.#owner = owner
  }

  get failingSince(): number | null {
    return this.#failingSince
  }

  /** Called when any node responds. */
  answered(): void {
    this.#failingSince = null
  }

  request(): void {
    if (this.#connections.size + this.#remainingNodes > 0 || this.#stopped) return
    const now = this.#runtime.clock.monotonicMs()
    if (now < this.#lastStart + this.#pauseMs) return
    this.#start(now)
  }

  #start(now: number): void {
    this.#foreign.clear()
    this.#lastStart = now
    this.#pauseMs = Math.min(2 * this.#pauseMs, MAP_REFRESH_MS_MAX)
    this.#remainingNodes = this.#topology.allAddresses().length
    this.#queryNextNode()
  }

  stop(): void {
    this.#stopped = true
    this.#finish()
  }

  #queryNextNode(): void {
    const addresses = this.#topology.allAddresses()
    const address = addresses[this.#next % addresses.length]
    this.#next += 1
    this.#remainingNodes -= 1
    if (address === undefined) return this.#finish()
    const connection = dialWithHello(this.#runtime.network, address, this.#topology, {
      frame: (bytes) => {
        if (this.#connections.has(connection)) this.#receive(address, connection, bytes)
      },
      closed: () => this.#failed(connection),
    })
    this.#connections.add(connection)
    this.#arm(this.#remainingNodes > 0 ? CONNECT_STAGGER_MS : WELCOME_TIMEOUT_MS)
  }

  #arm(delayMs: number): void {
    this.#timer?.cancel()
    this.#timer = this.#runtime.timers.after(delayMs, () =>
      this.#remainingNodes > 0 ? this.#queryNextNode() : this.#fail(),
    )
  }

  #receive(address: string, connection: Connection, bytes: Uint8Array): void {
    try {
      const frame = decodeServerFrame(bytes)
      if (frame.type === 'welcome') {
        this.#pauseMs = MAP_REFRESH_MS_MIN
        this.answered()
        this.#owner.map(frame.map)
        this.#owner.identified(address, frame.node)
        return this.#finish()
      }
      if (frame.type === 'unwelcome' && frame.code === 'WRONG_CLUSTER') this.#foreign.add(address)
    } catch {
      // The node sent an invalid frame or belongs to another cluster, so try the next node.
    }
    connection.close()
    this.#failed(connection)
  }

  #failed(connection: Connection): void {
    if (!this.#connections.delete(connection)) return
    if (this.#remainingNodes > 0) this.#arm(MAP_REFRESH_MS_MIN)
    else if (this.#connections.size === 0) this.#fail()
  }

  /** Ends a refresh that no node has answered. */
  #fail(): void {
    const { timers, clock } = this.#runtime
    this.#failingSince ??= this.#lastStart
    this.#finish()
    if (this.#owner.refreshFailed(this.#foreign) && !this.#stopped && this.#connections.size === 0)
      this.#timer = timers.after(this.#pauseMs, () => this.#start(clock.monotonicMs()))
  }

  #finish(): void {
    this.#remainingNodes = 0
    this.#timer?.cancel()
    const connections = [...this.#connections]
    this.#connections.clear()
    for (const connection of connections) connection.close()
  }
}
