// A revalidation that cannot change the entry emits `error`, because no caller would notice the failure.
import { expect, test } from 'vitest'
import { inVirtualTime, sleep } from '../support/loaders.ts'

const options = { ttl: 100, staleWhileRevalidate: '1m', timeout: 500 } as const

test.each([
  ['write', 'new'],
  ['deletion', undefined],
])('a %s that times out is reported', (_, value) =>
  inVirtualTime(async ({ cluster, cache }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    await cache.getOrSet('key', () => 'old', options)
    await sleep(cluster, 100)
    const loader = () => {
      cluster.script = (request) => (request.type === 'write' ? 'silent' : 'serve')
      return value
    }
    expect(await cache.getOrSet('key', loader, options)).toBe('old')
    await sleep(cluster, 20_000)
    expect(errors).toMatchObject([{ code: 'TIMEOUT' }])
  }),
)
