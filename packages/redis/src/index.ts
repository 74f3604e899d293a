// The entry of the package: `openRedisServer` lets clients of Redis use a cluster.
export type { Connect } from './client-pool.ts'
export { redisCodec } from './codec.ts'
export { openRedisServer, type RedisServer, type RedisServerOptions } from './server.ts'
export type { KeyspaceStats } from './server-info.ts'
