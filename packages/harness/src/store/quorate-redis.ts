// This build, as programs with a Redis client use it: each is connected to one node, and goes to the next when that is gone.
import { Redis } from 'ioredis'
import { quorateStore } from './quorate.ts'
import { callsOf } from './redis.ts'
import type { Store } from './store.ts'

/** Longer than a node tries to carry a command out. */
const TIMEOUT_MS = 8_000
let clients = 0

class NotConnected extends Error {}

export const quorateRedis: Store = {
  ...quorateStore({ flags: (machine) => ({ redis: machine.address('redis').listen }) }),
  name: 'quorate-redis',
  about: 'this build, used with a Redis client',
  features: ['counters'],
  ports: ['client', 'peer', 'redis'],
  connect: async (machines) => {
    // Clients are spread evenly, so that each machine has some, also one that is cut off.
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
        // Each command is sent once at most: a write that is repeated could happen twice.
        maxRetriesPerRequest: 0,
        autoResendUnfulfilledCommands: false,
        retryStrategy: () => null,
        lazyConnect: true,
      })
      // Operations tell of their errors themselves.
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
