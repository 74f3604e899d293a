// The package's entry point. `openRedisServer` lets Redis clients use a cluster.
export { Batcher } from './batch/batcher.ts'
export type { Connect } from './state/client-pool.ts'
export { redisCodec } from './keyspace/codec.ts'
export { guardScriptMemory } from './state/script-cache.ts'
export { openRedisServer, type RedisServer, type RedisServerOptions } from './server/server.ts'
export { createSharedState, type SharedState } from './server/shared-state.ts'
export type { KeyspaceStats } from './state/server-info.ts'
