// Sends clients the shard map when they need a newer one, and not at every step of a change (docs/internals/shards.md, "The map at the
// clients").
import { isRoutingEquivalent } from '@quorate/cluster'
import type { ShardMap } from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'

/** Shortest time between two maps to one client, ms. Meanwhile an older map costs it a redirect. */
export const MAP_PUSH_MS = 1_000
/** Nodes stagger their pushes by up to this many ms, so that a client can report a map from one node before the next node sends it too. */
const SPREAD_MS = 250
/** The minimum interval between scans for clients that are due a map, because there may be thousands of clients. */
const RECHECK_MS = 25

/**
 * A new map, with a cache of which older maps are equivalent for clients. Most clients have the same older map, so each is compared once.
 */
class NewMap {
  readonly map: ShardMap
  /** No change of members is open. */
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
  /** Null before the welcome, and if the client has a map from elsewhere which this node does not have. */
  #map: ShardMap | null = null
  #epoch = 0
  #receivedAt = -Infinity

  /**
   * The epoch that replies carry; 0 before the welcome. Never above that of the client's map: a client that reads a higher one makes a
   * connection to fetch the map.
   */
  get epoch(): number {
    return this.#epoch
  }

  /** When the client last received a map after its welcome, from any node, in monotonic ms. */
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

  /** Called with the epoch that came with requests. `own` is this node's map. */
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
    // The maps are equivalent. Drop the older one, or every long-lived connection would keep a map in memory.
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
    /** Monotonic ms. */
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

  /** Called for every new map: sends it to the clients that need it, at once or as soon as they may get one again. */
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

  /** Sends the map to all that wait for it: clients of a node that stops must know who hosts its shards now. */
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
