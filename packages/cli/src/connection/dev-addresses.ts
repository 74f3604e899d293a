// The addresses of the `quorate dev` nodes, which other commands use if they are given no endpoints.

export interface DevOptions {
  /** The count at the last start. Fewer nodes run if `--nodes` was repeated after a removal. */
  readonly nodes: number
  /** Present once nodes were added or removed. Until then, the nodes are numbered from 1 to `nodes`. */
  readonly members?: DevMembers
  readonly shards: number
  /** The first node's client port. The other nodes use the following ports. */
  readonly port: number
  /** The cluster's size limit in bytes, or 0 for no limit. */
  readonly maxBytes: number
}

export interface DevMembers {
  /** The numbers of the nodes that `dev` runs. A number determines a node's name and ports. */
  readonly numbers: readonly number[]
  /** The highest number ever used. Invariant: it never falls, so no new node gets the name or directory of a removed node. */
  readonly lastNumber: number
}

/** There is no default for `shards`, because it depends on `maxBytes`. */
export const devDefaults: Omit<DevOptions, 'shards'> = { nodes: 3, port: 7400, maxBytes: 268_435_456 }

/**
 * Each node has a client port, a peer port 100 higher and an operator port 200 higher. With more than 100 nodes, the ranges would overlap.
 */
export const peerPortOffset = 100
export const httpPortOffset = 200

/** The Redis ports are in the same block of 100 as the client ports, so that they do not collide with a neighbouring cluster. */
export const redisPortOffset = 50

/** Redis clients in cluster mode get separate ports, if these fit between the other ranges. */
export const redisClusterPortOffset = 75

export const host = '127.0.0.1'

/** Returns the nodes' client addresses, in node order. */
export function clientAddresses({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string[] {
  return Array.from({ length: nodes }, (_, index) => `${host}:${port + index}`)
}

/** Returns the nodes' operator (HTTP) addresses, in node order. */
export function httpAddresses({ nodes, port }: Pick<DevOptions, 'nodes' | 'port'>): string[] {
  return clientAddresses({ nodes, port: port + httpPortOffset })
}
