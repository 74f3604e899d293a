// This build, accessed through Redis clients. Each client connects to one node, and moves to the next node when the connection ends.
import { Redis } from 'ioredis'
import { quorateWithPlainPort } from './quorate.ts'
import { callsOf } from './redis.ts'
import type { Store } from '../../shared/store/store.ts'

/** Longer than the time for which a node keeps trying to execute a command. */
const TIMEOUT_MS = 8_000
let clients = 0

class NotConnected extends Error {}

export const quorateRedis: Store = {
  ...quorateWithPlainPort(),
  name: 'quorate-redis',
  about: 'this build, used with a Redis client',
  features: ['counters', 'plain-port'],
  connect: async (machines) => {
    // Spread the clients evenly, so that every machine has some, including a partitioned machine.
    let at = clients++
    let client: Redis | null = null
    const connected = async (): Promise<Redis> => {
      if (client !== null && client.status !== 'end') return client
      const { hostname: host, port } = new URL(
        `redis://${machines[at++ % machines.length]?.address('redis').listen}`,
      )
      client = new Redis({
        host,
        port: Number(port),
        commandTimeout: TIMEOUT_MS,
        // Send each command at most once, because a retried write could be applied twice.
        maxRetriesPerRequest: 0,
        autoResendUnfulfilledCommands: false,
        retryStrategy: () => null,
        lazyConnect: true,
      })
      // Ignore error events, because each operation reports its own error.
      client.on('error', () => {})
      await client.connect().catch((error: unknown) => {
        throw new NotConnected(String(error))
      })
      return client
    }
    return {
      ...callsOf(connected),
      isRefused: (error) => error instanceof NotConnected || error.message.endsWith('nothing was done'),
      close: () => client?.disconnect(),
    }
  },
}
