// The package's entry point. `openRedisServer` lets Redis clients use a cluster.
export type { Connect } from './server/client-pool.ts'
export { redisCodec } from './keyspace/codec.ts'
export { guardScriptMemory } from './programs/script-cache.ts'
export {
  createSharedState,
  openRedisServer,
  type RedisServer,
  type RedisServerOptions,
  type SharedState,
} from './server/server.ts'
export type { KeyspaceStats } from './server/server-info.ts'
