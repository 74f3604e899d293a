// A redis-server of Debian with nothing in it, to compare with.
import { makeWorkDirectory, removeWorkDirectory } from '../process/work-directory.ts'
import { singleRedis } from '../store/redis.ts'
import { startServers } from '../store/servers.ts'

/** The Debian package, with its program. */
export const redisPackage = { 'redis-server': 'redis-server' } as const

export interface RedisServer {
  readonly port: number
  stop(): Promise<void>
}

/** Resolves when the server takes connections. */
export async function startRedisServer(): Promise<RedisServer> {
  const directory = makeWorkDirectory('redis')
  const servers = await startServers(singleRedis(), 1, directory)
  return {
    port: Number(new URL(`redis://${servers.endpoints[0]}`).port),
    stop: async () => {
      await servers.kill()
      removeWorkDirectory(directory)
    },
  }
}
