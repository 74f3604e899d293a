// Starts an empty redis-server on loopback.
import { makeWorkDirectory, removeWorkDirectory } from '../processes/work-directory.ts'
import { singleRedis } from '../store/redis.ts'
import { startServers } from '../store/servers.ts'

/** The required Debian package and its executable. */
export const redisPackage = { 'redis-server': 'redis-server' } as const

export interface RedisServer {
  readonly port: number
  stop(): Promise<void>
}

/** Resolves when the server accepts connections. The default program is Debian's. */
export async function startRedisServer(program?: string): Promise<RedisServer> {
  const directory = makeWorkDirectory('redis')
  const servers = await startServers(singleRedis({}, program), 1, directory)
  return {
    port: Number(new URL(`redis://${servers.endpoints[0]}`).port),
    stop: async () => {
      await servers.kill()
      removeWorkDirectory(directory)
    },
  }
}
