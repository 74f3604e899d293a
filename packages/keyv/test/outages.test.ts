// Deletions that fail because the cluster is away (docs/guide/tags.md, "When an invalidation fails").
import { createCache } from 'cache-manager'
import { Keyv } from 'keyv'
import { expect, onTestFinished, test } from 'vitest'
import { refused } from '../../client/test/support/scripted.ts'
import { createTestCache } from '../../testing/src/index.ts'
import { QuorateKeyv } from '../src/index.ts'
import { openVirtualCache } from './support/virtual-cache.ts'

async function open() {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const keyv = new Keyv({ store: new QuorateKeyv(cache) })
  const other = new Keyv({ store: new QuorateKeyv(await cache.connect()) })
  const errors: unknown[] = []
  keyv.on('error', (error) => errors.push(error))
  await keyv.set('key', 'old')
  return { cache, keyv, other, errors }
}

const removals: Record<string, (keyv: Keyv) => Promise<unknown>> = {
  delete: (keyv) => keyv.delete('key'),
  deleteMany: (keyv) => keyv.deleteMany(['key']),
  "cache-manager's del": (keyv) => createCache({ stores: [keyv] }).del('key'),
}

test.each(Object.entries(removals))('a failed %s arrives after the outage', async (_, remove) => {
  const { cache, keyv, other, errors } = await open()
  await cache.goAway()
  await remove(keyv)
  expect(errors).toMatchObject([{ code: 'CANNOT_CONNECT', outcome: 'unknown' }])
  await cache.comeBack()
  expect([await other.get('key'), await keyv.get('key')]).toEqual([undefined, undefined])
})

test('a delete succeeds while an earlier one of its key waits for its repeat', async () => {
  const { cache, cluster, run, close } = await openVirtualCache()
  onTestFinished(close)
  const store = new QuorateKeyv(cache)
  await run(store.set('key', 'old'))
  cluster.script = () => refused('NO_LEADER')
  await expect(run(store.delete('key'))).rejects.toMatchObject({ outcome: 'unknown' })
  cluster.script = () => 'serve'
  expect(await run(Promise.all([store.delete('key'), store.set('key', 'new'), store.get('key')]))).toEqual([
    false,
    undefined,
    'new',
  ])
})

test('close lets the calls finish that Keyv has begun, although each consists of several steps', async () => {
  const { cache, other } = await open()
  const client = await cache.connect()
  const keyv = new Keyv({ store: new QuorateKeyv(client), throwOnErrors: true })
  await Promise.all([keyv.set('new', 1), keyv.delete('key'), client.close()])
  expect(await other.getMany(['new', 'key'])).toEqual([1, undefined])
})

test("cache-manager's clear arrives after the outage, and spares what its client has written since", async () => {
  const { cache, keyv, other, errors } = await open()
  await cache.goAway()
  expect(await createCache({ stores: [keyv] }).clear()).toBe(true)
  expect(errors).toMatchObject([{ code: 'CANNOT_CONNECT', outcome: 'unknown' }])
  await cache.comeBack()
  expect(await other.get('key')).toBeUndefined()
  await keyv.set('new', 1)
  await cache.advanceTime('10s')
  expect(await other.get('new')).toBe(1)
})

test.each(['during', 'after'])('a set that begins %s a failing clear survives its repeat', async (when) => {
  const { cache, cluster, run, sleep, close } = await openVirtualCache()
  onTestFinished(close)
  const store = new QuorateKeyv(cache)
  await run(store.set('key', 'old'))
  cluster.script = () => refused('OVERLOADED')
  const clearing = store.clear().catch((error: unknown) => ((cluster.script = () => 'serve'), error))
  const begun = when === 'during' ? sleep(4_000) : clearing
  await run(begun.then(() => store.set('new', 1)).then(() => sleep(10_000)))
  expect(await clearing).toMatchObject({ outcome: 'unknown' })
  expect(await run(store.getMany(['key', 'new']))).toEqual([undefined, 1])
})
