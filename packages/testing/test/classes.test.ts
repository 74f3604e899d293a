// Instances of registered classes meet other features, through a client and a real node (docs/guide/values.md, "Classes").
import { expect, onTestFinished, test } from 'vitest'
import { createTestCache, type TestCache } from '../src/index.ts'

class Money {
  cents: number
  constructor(cents: number) {
    this.cents = cents
  }
}

async function open(): Promise<TestCache> {
  const cache = await createTestCache({
    nearCacheBytes: 1_000_000,
    classes: {
      Money: { type: Money, encode: (money) => money.cents, decode: (cents) => new Money(cents) },
      Float32Array,
    },
  })
  onTestFinished(() => cache.close())
  return cache
}

test.each([false, true])('each reader of a near cache gets its own instance (frozen: %s)', async (frozen) => {
  const orders = (await open()).keyspace<{ price: Money }>('order:', { consistency: 'lease', frozen })
  await orders.set('1', { price: new Money(5) })
  for (let read = 0; read < 4; read += 1) {
    const order = await orders.get('1')
    expect(order).toStrictEqual({ price: new Money(5) })
    if (order !== undefined) order.price.cents = 0
  }
})

test('a watch, a scan and a tagged read return instances', async () => {
  const cache = await open()
  await cache.set('price', new Money(5), { tags: ['prices'] })
  const expected = { value: { value: expect.any(Money) as unknown } }
  expect(await cache.scan('price').next()).toMatchObject(expected)
  for await (const event of cache.watch({ key: 'price' }, { current: true })) {
    expect({ value: event }).toMatchObject(expected)
    break
  }
  expect(await cache.getOrSet('price', () => 'loaded', { tags: ['prices'] })).toStrictEqual(new Money(5))
})

test('a typed array above 1 MiB is stored as a large value', async () => {
  const cache = await open()
  await cache.set('vector', new Float32Array(300_000).fill(0.5))
  const vector = await cache.get<Float32Array>('vector')
  expect([vector?.constructor, vector?.length, vector?.at(-1)]).toEqual([Float32Array, 300_000, 0.5])
})
