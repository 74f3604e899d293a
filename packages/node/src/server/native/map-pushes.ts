// Pushes the shard map to clients only when they need a newer version, rather than at every step of a change (docs/internals/shards.md,
// "The map at the clients").
//
// Every step of a change of members makes a new map, and a map with scattered slots is large. A client gets a push only if a slot, a name,
// a client address or the set of nodes has changed, if a finished change has given a shard other hosts, or if an open change will remove
// every host of a shard that the client knows.
import { isRoutingEquivalent } from '@quorate/cluster'
import type { ShardMap } from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'

/** Minimum interval between two map pushes to one client. In the meantime, an outdated map only costs the client a redirect. */
export const MAP_PUSH_MS = 1_000
/**
 * Nodes stagger their pushes by up to this delay, according to their position in the map. A client that got the map from one node then has
 * time to report its new epoch to the others.
 */
const SPREAD_MS = 250
/** Minimum interval between scans for clients that are due a map, because there may be thousands of clients. */
const RECHECK_MS = 25

/**
 * A new map, with a cache of which older maps route requests equally well. Most clients have the same older map, so each map is compared
 * only once.
 */
class NewMap {
  readonly map: ShardMap
  /** True if no membership change is in progress. */
  readonly isSettled: boolean
  readonly #compared = new Map<ShardMap, boolean>()

  constructor(map: ShardMap) {
    this.map = map
    this.isSettled = map.groups.every(({ change }) => change === null)
  }

  isServedBy(known: ShardMap): boolean {
    const before = this.#compared.get(known)
    if (before !== undefined) return before
    const found = isRoutingEquivalent(known, this.map)
    this.#compared.set(known, found)
    return found
  }
}

/** The map that one client has, as far as this node knows. */
export class ClientMapState {
  /** Null before the handshake, or if another node sent the client a map that this node does not have. */
  #map: ShardMap | null = null
  #epoch = 0
  #receivedAt = -Infinity

  /**
   * The epoch to send with replies, or 0 before the handshake. It never exceeds the epoch of the client's map, because a higher epoch makes
   * the client open a connection to fetch the map.
   */
  get epoch(): number {
    return this.#epoch
  }

  /** Monotonic time in ms at which the client last received a map from any node, not counting the handshake. */
  get receivedAt(): number {
    return this.#receivedAt
  }

  welcomed(map: ShardMap): void {
    this.#map = map
    this.#epoch = map.epoch
  }

  pushed(map: ShardMap, now: number): void {
    this.welcomed(map)
    this.#receivedAt = now
  }

  /** Called with the map epoch that the client sent with its requests. `own` is this node's map. */
  reported(epoch: number, own: ShardMap | null, now: number): void {
    if (epoch <= this.#epoch) return
    this.#map = own?.epoch === epoch ? own : null
    this.#epoch = epoch
    this.#receivedAt = now
  }

  lacks(given: NewMap): boolean {
    const { map, isSettled } = given
    if (this.#epoch === map.epoch) this.#map = map
    if (this.#epoch === 0 || this.#epoch >= map.epoch) return false
    if (this.#map === null || !given.isServedBy(this.#map)) return true
    // The two maps are equivalent. Drop the older map, or every long-lived connection would keep its own in memory.
    if (isSettled) this.#map = map
    return false
  }
}

interface Client {
  readonly map: ClientMapState
  pushMap(map: ShardMap): void
}

export interface MapPushesDeps {
  readonly timers: Pick<Timers, 'after'>
  readonly service: {
    identity(): { readonly name: string }
    map(): ShardMap | null
    /** Monotonic time in ms. */
    now(): number
  }
  readonly clients: Iterable<Client>
}

/** Invariant: no client is sent two maps within `MAP_PUSH_MS`, except when the node stops and before a restore. */
export class MapPushes {
  readonly #deps: MapPushesDeps
  /** Runs while clients wait for a newer map. */
  #timer: Timer | null = null

  constructor(deps: MapPushesDeps) {
    this.#deps = deps
  }

  /** Called for every new map. Sends it to each client that needs it, as soon as that client's rate limit allows. */
  readonly changed = (): void => {
    const { service, timers } = this.#deps
    this.close()
    const map = service.map()
    if (map === null) return
    const now = service.now()
    const gapMs = MAP_PUSH_MS + spreadMs(map, service.identity().name)
    let dueAt = Infinity
    for (const client of this.#outdatedClients(map)) {
      const at = client.map.receivedAt + gapMs
      if (at <= now) client.pushMap(map)
      else dueAt = Math.min(dueAt, at)
    }
    if (dueAt < Infinity) this.#timer = timers.after(Math.max(dueAt - now, RECHECK_MS), this.changed)
  }

  /**
   * Sends the map to all outdated clients immediately, because the clients of a stopping node must learn which nodes now host its shards.
   */
  flush(): void {
    const map = this.#deps.service.map()
    if (map !== null) for (const client of this.#outdatedClients(map)) client.pushMap(map)
    this.close()
  }

  close(): void {
    this.#timer?.cancel()
    this.#timer = null
  }

  #outdatedClients(map: ShardMap): Client[] {
    const given = new NewMap(map)
    return [...this.#deps.clients].filter((client) => client.map.lacks(given))
  }
}

function spreadMs({ nodes }: ShardMap, self: string): number {
  const index = nodes.findIndex(({ name }) => name === self)
  return (SPREAD_MS * Math.max(0, index)) / nodes.length
}
