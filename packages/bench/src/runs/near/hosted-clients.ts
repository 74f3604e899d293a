// The clients in a child process of the `near` run. They execute the commands that client-process.ts sends.
import type { Cache } from '@quorate/client'
import { leaseClient, NearBenchClient } from './clients.ts'
import type { ClientCommand } from './client-process.ts'

let caches: readonly Cache[] = []
let nearReaders: readonly NearBenchClient[] = []

export async function execute(command: ClientCommand): Promise<number> {
  switch (command.do) {
    case 'connect': {
      const places = Array.from({ length: command.clients })
      if (command.isNear) {
        nearReaders = await Promise.all(places.map(() => NearBenchClient.open(command.endpoints)))
        caches = nearReaders.map(({ cache }) => cache)
      } else caches = await Promise.all(places.map(() => leaseClient(command.endpoints, false)))
      return 0
    }
    case 'read':
      // Read with one client at a time, because the near caches of all clients would expire if the process were busy for 150 ms.
      for (const cache of caches) await cache.getMany(command.keys)
      return 0
    case 'remember':
      for (const nearReader of nearReaders) await nearReader.readUntilCached(command.key)
      return 0
    case 'count': {
      const counts = await Promise.all(caches.map((cache) => count(cache, command.key, command.seconds)))
      return counts.reduce((sum, one) => sum + one, 0)
    }
    case 'close':
      await Promise.all(caches.map((cache) => cache.close()))
      return 0
  }
}

async function count(cache: Cache, key: string, seconds: number): Promise<number> {
  const endMs = performance.now() + seconds * 1000
  let increments = 0
  for (; performance.now() < endMs; increments += 1) {
    await cache.get(key)
    await cache.incr(key)
  }
  return increments
}
