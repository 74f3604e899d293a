// Calls with very many keys leave room for the client's other operations.
import { expect, onTestFinished, test } from 'vitest'
import { BATCH_KEYS } from '../src/in-batches.ts'
import { QuorateKeyv } from '../src/index.ts'
import { mostAtOnce } from './support/max-concurrency.ts'
import { openVirtualCache } from './support/virtual-cache.ts'

test('setMany, getMany and deleteMany process many keys in slices', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const store = new QuorateKeyv(virtual.cache)
  store.namespace = 'many'
  const keys = Array.from({ length: BATCH_KEYS + 100 }, (_, at) => `many:${at}`)
  const inSlices = async <T>(work: () => Promise<T>, perKey = 1): Promise<T> => {
    const [result, most] = await virtual.run(mostAtOnce(work))
    expect(most).toBeGreaterThanOrEqual(BATCH_KEYS)
    expect(most).toBeLessThan(perKey * keys.length)
    return result
  }
  await inSlices(() => store.setMany(keys.map((key) => ({ key, value: key }))))
  expect(await inSlices(() => store.getMany(keys))).toEqual(keys)
  await inSlices(() => store.deleteMany(keys), 2)
  expect(await virtual.run(store.getMany([...keys.slice(0, 1), ...keys.slice(-1)]))).toEqual([
    undefined,
    undefined,
  ])
})

test('deleteMany deletes the keys of later slices even if an earlier key has failed', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const store = new QuorateKeyv(virtual.cache)
  await virtual.run(store.set('last', 'stale'))
  const keys = ['too long'.repeat(2_100), ...Array.from({ length: BATCH_KEYS }, (_, at) => `${at}`), 'last']
  await expect(virtual.run(store.deleteMany(keys))).rejects.toMatchObject({ code: 'KEY_INVALID' })
  expect(await virtual.run(store.get('last'))).toBeUndefined()
})

test('one string is one key', async () => {
  const virtual = await openVirtualCache()
  onTestFinished(() => virtual.close())
  const store = new QuorateKeyv(virtual.cache)
  const keys = ['1', '2', '12']
  await virtual.run(store.setMany(keys.map((key) => ({ key, value: key }))))
  expect(await virtual.run(store.hasMany('12' as never))).toEqual([true])
  await virtual.run(store.deleteMany('12' as never))
  expect(await virtual.run(store.getMany(keys))).toEqual(['1', '2', undefined])
})
