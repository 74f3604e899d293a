// The shares of all clients of a node, at both of its ports, and what it tells other nodes of them (docs/internals/node.md, "Shares").
import { type CommandShare, type DirId, levels, limits, type PeerFrame } from '@quorate/protocol'
import type { NodeContext } from '../context.ts'
import type { HeldClient, ShareMeasures } from '../status.ts'
import { NEWS_MS } from './census.ts'
import { HeldClients } from './held-clients.ts'
import { PortShares, type PortSharesParts } from './port-shares.ts'
import { RedisShare } from './redis-share.ts'
import { Share } from './share.ts'

/**
 * A request that has waited for so long is refused as OVERLOADED. After a third of its timeout the client would send the request again, and
 * both copies would wait and be served.
 */
export const WAIT_MS_MAX: number = limits.operationTimeoutMsDefault / 4
/** News is repeated twice before it runs out, so that one late frame changes nothing. */
const TELL_MS = NEWS_MS / 3

export interface SharesParts extends PortSharesParts, Pick<NodeContext, 'self' | 'event'> {
  readonly map: { readonly map: { readonly nodes: readonly { readonly dirId: DirId }[] } | null }
  readonly nodes: { knows(node: DirId, level: number): boolean }
  readonly pairs: { send(peer: DirId, frame: PeerFrame): void }
}

export class Shares {
  readonly #parts: SharesParts
  readonly #held: HeldClients
  /** Each port has a window of its own: a Redis command that is under way needs room at the other port. */
  readonly #native: PortShares
  readonly #redis: PortShares
  #toldAt = -Infinity

  constructor(parts: SharesParts) {
    this.#parts = parts
    this.#held = new HeldClients(parts)
    this.#native = new PortShares(parts, WAIT_MS_MAX)
    this.#redis = new PortShares(parts, Infinity)
  }

  get held(): HeldClient[] {
    return this.#held.clients
  }

  get measures(): ShareMeasures {
    return {
      waiting: this.#native.scheduler.waiting + this.#redis.scheduler.waiting,
      tokens: this.#held.tokens,
    }
  }

  open(address: string): Share {
    return new Share(this.#native, this.#held, { address, protocol: 'quorate' })
  }

  openRedis(address: string, nameOf: (token: string) => string | null): CommandShare {
    const share = new Share(this.#redis, this.#held, { address, protocol: 'redis' })
    return new RedisShare(share, this.#parts.now, nameOf)
  }

  /** Called when a peer tells of its lightest client. The peer follows shards that this node leads, and its clients feel their load. */
  heard(least: number): void {
    const now = this.#parts.now()
    this.#native.scheduler.census.heard(least, now)
    this.#redis.scheduler.census.heard(least, now)
  }

  /** Tells the peers, and the port for Redis clients, of the lightest client here. */
  tick(now: number): void {
    const least = now - this.#toldAt < TELL_MS ? null : this.#native.scheduler.census.least(now)
    if (least === null) return
    this.#toldAt = now
    this.#redis.scheduler.census.heard(least, now)
    const { self, map, nodes, pairs } = this.#parts
    for (const { dirId } of map.map?.nodes ?? [])
      if (dirId !== self && nodes.knows(dirId, levels.shares)) pairs.send(dirId, { type: 'demand', least })
  }

  stop(): void {
    this.#native.stop()
    this.#redis.stop()
  }
}
