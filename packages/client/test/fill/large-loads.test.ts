// The lease of a load whose value is large. The package `testing` has the tests with a real node.
import { expect, test } from 'vitest'
import { resolveCodec } from '../../src/index.ts'
import { openTwo as open } from '../support/loaders.ts'

const large = 'x'.repeat(1_100_000)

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
