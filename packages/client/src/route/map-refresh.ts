// Fetches a newer shard map, once for all operations that found theirs to be old.
import { decodeServerFrame, type ShardMap } from '@quorate/protocol'
import type { Connection, Timer } from '@quorate/runtime'
import { CONNECT_STAGGER_MS, MAP_REFRESH_MS_MAX, MAP_REFRESH_MS_MIN, WELCOME_TIMEOUT_MS } from '../limits.ts'
import type { ClientRuntime } from '../runtime.ts'
import { encodeHello } from './hello.ts'
import type { Topology } from './topology.ts'

export interface MapRefreshOwner {
  /** Takes the map that a node sent. Throws if it is of another cluster. */
  map(map: ShardMap): void
  /** No node has sent a map; nodes of another cluster have answered at the `foreign` addresses. Returns true if another refresh is needed. */
  refreshFailed(foreign: ReadonlySet<string>): boolean
}

/**
 * A node sends its map when a client connects and when the map changes, never on request. So the refresh makes a connection only for the
 * map that comes with the welcome. It asks one node after the other, at most one each 100 ms however many replies say that the map is old,
 * until one has answered. It does not wait for a silent node before it asks the next: most nodes may be gone from their addresses.
 */
export class MapRefresh {
  readonly #runtime: ClientRuntime
  readonly #topology: Topology
  readonly #owner: MapRefreshOwner
  readonly #connections = new Set<Connection>()
  /** The addresses at which this refresh has met another cluster. */
  readonly #foreign = new Set<string>()
  /** How many nodes this refresh may still ask. */
  #remainingNodes = 0
  #next = 0
  /** Fires when the next node is to be asked, or when the last one is given up. */
  #timer: Timer | null = null
  #lastStart = Number.NEGATIVE_INFINITY
  /** When the first refresh began since a node last answered, if it has asked all nodes in vain; monotonic ms, else null. */
  #failingSince: number | null = null
  /** From one start to the next at least. It grows while no node answers. */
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

  /** Is told that a node answers. */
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
    const connection = this.#runtime.network.dial(address, {
      opened: () => connection.send(encodeHello(this.#topology.clusterId)),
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
        return this.#finish()
      }
      if (frame.type === 'unwelcome' && frame.code === 'WRONG_CLUSTER') this.#foreign.add(address)
    } catch {
      // The node is confused, or belongs to another cluster: the next one is asked.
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
