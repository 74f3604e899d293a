// Large values in a cluster whose nodes are too old for them. The package `testing` has the tests with a real node.
import { FEATURE_LARGE_PROGRAMS } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { resolveCodec } from '../../src/index.ts'
import { openTwo as open } from '../support/loaders.ts'

const large = 'x'.repeat(1_100_000)

test('a cluster with old nodes refuses a large value with the limit, and keeps the old value', async () => {
  const { cluster, cache, run } = await open()
  cluster.features &= ~FEATURE_LARGE_PROGRAMS
  cluster.hub.cut(() => true)
  await run(cache.set('key', 'old'))
  expect(await run(cache.set('key', large).catch((error: unknown) => error))).toMatchObject({
    code: 'VALUE_TOO_LARGE',
    outcome: 'not-done',
    message: expect.stringContaining('at most 1048576 bytes until all nodes are upgraded') as unknown,
  })
  expect(await run(cache.get('key'))).toBe('old')
})

test('getOrSet extends its lease to its timeout before it writes a large value', async () => {
  const { cluster, cache, run } = await open()
  cache.on('error', () => undefined)
  const msgpack = resolveCodec('msgpack')
  const deadlines: number[] = []
  const encode = (value: unknown): Uint8Array => {
    deadlines.push(cluster.group(1).entries.get('a:key')?.expiresAt ?? 0)
    return msgpack.encode(value)
  }
  const keyspace = cache.keyspace('a:', { codec: { encode, decode: (bytes) => msgpack.decode(bytes) } })
  const loaded = await run(keyspace.getOrSet('key', () => large, { allowLarge: true, timeout: 30_000 }))
  expect(loaded === large).toBe(true)
  const [atLoad = 0, atWrite = 0] = deadlines
  expect(atWrite - atLoad).toBeGreaterThanOrEqual(28_000)
})
