// The data and the load of an imaginary shop, which give the pictures of the web page something to show.
import type { Cache } from '@quorate/client'
import { setTimeout as sleep } from 'node:timers/promises'
import { Redis } from 'ioredis'

const DEV_REDIS_PORT = 7450
const PRODUCTS = 12_000
const TICK_MS = 50
const HOUR_MS = 3_600_000

const product = (id: number): object => ({
  id,
  name: `Product ${id}`,
  description: 'text '.repeat(100 + (id % 900)),
})

export async function fillShop(cache: Cache): Promise<void> {
  for (let first = 0; first < PRODUCTS; first += 500)
    await Promise.all(
      Array.from({ length: 500 }, (_, at) =>
        cache.set(`product:${first + at}`, product(first + at), { ttl: HOUR_MS }),
      ),
    )
  for (let id = 1; id <= 8; id += 1) {
    const items = [
      { sku: 'TEA-250', quantity: 2, price: 7.9 },
      { sku: 'CUP-BLUE', quantity: id, price: 12.5 },
    ]
    const row = { id, status: 'paid', createdAt: new Date(), isGift: false, coupon: null, items }
    await cache.getOrSet(`shop:order:${id}`, () => row, {
      ttl: id * HOUR_MS,
      tags: ['orders', `customer:${id}`],
    })
    await cache.set(`shop:stock:${id}`, id * 17)
    await cache.set(`shop:page:/offers/${id}`, '<h1>Offers</h1>'.repeat(id * 40), { ttl: HOUR_MS / 4 })
  }
  await cache.set(
    Buffer.from('shop:digest:\u00ff\u00fe\0\u009c', 'latin1'),
    Uint8Array.from({ length: 200 }, (_, at) => at * 7),
  )
  const redis = new Redis(DEV_REDIS_PORT, '127.0.0.1')
  await redis.zadd(
    'shop:bestsellers',
    ...Array.from({ length: 500 }, (_, at) => [at * 2.5, `product:${(at * 7919) % PRODUCTS}`]).flat(),
  )
  await redis.hset('shop:cart:1', { 'TEA-250': 2, 'CUP-BLUE': 1 })
  await redis.select(1)
  for (let job = 0; job < 20; job += 1) await redis.rpush('mails', 'text '.repeat(30_000))
  redis.disconnect()
}

/** Reads and writes in slow waves until `signal` aborts. Some reads miss, and some come from the near cache. */
export async function runShopLoad(cache: Cache, signal: AbortSignal): Promise<void> {
  for (let tick = 0; !signal.aborted; tick += 1) {
    const visits = Array.from({ length: Math.round(30 + 8 * Math.sin(tick / 40)) }, (_, at) => [
      cache.get(`product:${Math.floor(Math.random() ** 4 * PRODUCTS * 1.5)}`),
      ...(at % 2 === 0 ? [cache.get('shop:stock:1', { consistency: 'lease' })] : []),
      ...(at % 6 === 0 ? [cache.set(`session:${tick}-${at}`, { tick }, { ttl: 15_000 })] : []),
    ])
    await Promise.all([...visits.flat(), sleep(TICK_MS)])
  }
}
