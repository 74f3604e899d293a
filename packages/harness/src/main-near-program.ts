// A process of the run `near`: its clients carry out the orders of runs/near/program.ts. A failure ends the process.
import type { Cache } from '@quorate/client'
import { takeOrders } from './process/ordered-process.ts'
import { leaseClient, Rememberer } from './runs/near/clients.ts'
import type { Order } from './runs/near/program.ts'

let caches: readonly Cache[] = []
let rememberers: readonly Rememberer[] = []

takeOrders(execute)

async function execute(order: Order): Promise<number> {
  switch (order.do) {
    case 'connect': {
      const places = Array.from({ length: order.clients })
      if (order.isNear) {
        rememberers = await Promise.all(places.map(() => Rememberer.open(order.endpoints)))
        caches = rememberers.map(({ cache }) => cache)
      } else caches = await Promise.all(places.map(() => leaseClient(order.endpoints, false)))
      return 0
    }
    case 'read':
      // One client after the other, as a process that is busy for 150 ms would let the near caches of all its clients lapse.
      for (const cache of caches) await cache.getMany(order.keys)
      return 0
    case 'remember':
      for (const rememberer of rememberers) await rememberer.remember(order.key)
      return 0
    case 'count': {
      const counts = await Promise.all(caches.map((cache) => count(cache, order.key, order.seconds)))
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
