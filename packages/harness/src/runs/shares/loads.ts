// The ways in which a client of the run `shares` is greedy.

export interface Load {
  readonly about: string
  readonly operation: 'get' | 'set'
  /** Operations that all its connections together keep under way. */
  readonly inFlight: number
  readonly valueBytes: number
  readonly connections: number
  /** All clients, the ordinary ones too, use the port for Redis clients. */
  readonly isRedis: boolean
  /** The greedy client has another token than the ordinary ones. */
  readonly hasOwnToken: boolean
  /** The ordinary clients use only a shard that another node leads, which feels the greedy client as a follower. */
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
  // The control: this client never fills a node's port. It shows what any load costs others on this machine.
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
