// The load profiles of the greedy client in the fairness benchmark (`run shares`).

export interface Load {
  readonly about: string
  readonly operation: 'get' | 'set'
  /** The total number of operations kept in flight across all connections. */
  readonly inFlight: number
  readonly valueBytes: number
  readonly connections: number
  /** If true, both the greedy and the ordinary clients use the Redis port. */
  readonly isRedis: boolean
  /** If true, the greedy client uses a different token from the ordinary clients. */
  readonly hasOwnToken: boolean
  /**
   * If true, the ordinary clients use a shard with a different leader than the greedy client's shards. That leader sees the greedy load
   * only as a follower.
   */
  readonly hasSeparateLeader: boolean
}

const writes: Load = {
  about: '20,000 small writes in flight',
  operation: 'set',
  inFlight: 20_000,
  valueBytes: 100,
  connections: 1,
  isRedis: false,
  hasOwnToken: false,
  hasSeparateLeader: false,
}

export const loads: Readonly<Record<string, Load>> = {
  // The control: this load never saturates a node, so it shows how much any extra load slows other clients on this machine.
  modest: { ...writes, about: '128 small writes in flight', inFlight: 128 },
  writes,
  reads: { ...writes, about: '20,000 reads in flight', operation: 'get' },
  large: { ...writes, about: '256 writes of 64 KiB in flight', inFlight: 256, valueBytes: 65_536 },
  redis: { ...writes, about: '20,000 SETs in 4 Redis pipelines', connections: 4, isRedis: true },
  token: {
    ...writes,
    about: '20,000 writes, 50 connections with one token',
    connections: 50,
    hasOwnToken: true,
  },
  follower: { ...writes, about: '20,000 writes at another leader', hasSeparateLeader: true },
}
