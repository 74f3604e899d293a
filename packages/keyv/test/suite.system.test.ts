// Runs Keyv's own suite, which has other authors, against three real nodes, and tests several clients together. See also keyv.test.ts.
import keyvTestSuite, { keyvIteratorTests } from '@keyv/test-suite'
import { Keyv } from 'keyv'
import * as vitest from 'vitest'
import { QuorateKeyv } from '../src/index.ts'
import { type DevCluster, startDevCluster } from './support/dev-cluster.ts'

const { afterAll, beforeAll, expect, test } = vitest

let cluster: DevCluster
beforeAll(async () => {
  cluster = await startDevCluster()
})
afterAll(async () => {
  await cluster.stop()
})

const store = (): QuorateKeyv => new QuorateKeyv(cluster.cache)

/** Tests that read a value within its one to three seconds of life. They are repeated if the machine stood still for as long. */
const BRIEF = /sets a value that expires|should return array values/
const it = (name: string, run: vitest.TestFunction): void =>
  vitest.it(name, { retry: BRIEF.test(name) ? 3 : 0 }, run)
const withLongTimeout = { ...vitest, it: it as typeof vitest.it }

keyvTestSuite(withLongTimeout, Keyv, store)
keyvIteratorTests(vitest, Keyv, store)

const keyvOf = (namespace: string): Keyv =>
  new Keyv({ store: store(), namespace, throwOnErrors: true, emitErrors: false })

test('a clear in one process is visible to another process at once, and so are later writes', async () => {
  const one = keyvOf('shared')
  const other = keyvOf('shared')
  for (let round = 0; round < 5; round += 1) {
    await one.setMany([
      { key: 'a', value: round },
      { key: 'b', value: round },
    ])
    expect(await other.getMany(['a', 'b', 'c'])).toEqual([round, round, undefined])
    await other.clear()
    expect(await one.hasMany(['a', 'b'])).toEqual([false, false])
    expect(await one.delete('a')).toBe(false)
    await other.set('b', 'again')
    expect(await one.get('b')).toBe('again')
    expect(await one.get('a')).toBeUndefined()
  }
})

test('sets that race with the first clear are either kept or cleared, and never reappear', async () => {
  const one = keyvOf('race')
  const other = keyvOf('race')
  await Promise.all([one.set('a', 1), other.clear(), one.set('b', 2), other.set('c', 3)])
  const before = await one.getMany(['a', 'b', 'c'])
  expect(await other.getMany(['a', 'b', 'c'])).toEqual(before)
  await other.clear()
  expect(await one.getMany(['a', 'b', 'c'])).toEqual([undefined, undefined, undefined])
})
