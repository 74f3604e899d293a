// The package's entry point. `openRedisServer` lets Redis clients use a cluster.
export type { Connect } from './server/client-pool.ts'
export { redisCodec } from './keyspace/codec.ts'
export { guardScriptMemory } from './programs/script-cache.ts'
export { openRedisServer, type RedisServer, type RedisServerOptions } from './server/server.ts'
export { createSharedState, type SharedState } from './server/shared-state.ts'
export type { KeyspaceStats } from './server/server-info.ts'
