// A revalidation that cannot change the entry emits `error`, because no caller would notice the failure.
import { slotOf, tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { inVirtualTime, sleep, slow } from '../support/loaders.ts'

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

test('a revalidation that cannot reach the shard of its tags is reported, and keeps the stale value', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    // Without `keepLoading`, the deadline of the whole revalidation would cause the error too.
    const tagged = { ...options, tags: ['user:1'], keepLoading: 2_000 }
    await cache.getOrSet('key', () => 'old', tagged)
    await sleep(cluster, 100)
    const source = slow(cluster, 'new')
    expect(await cache.getOrSet('key', source.loader, tagged)).toBe('old')

    const { serves } = cluster
    cluster.serves = (_, slot) => slot !== slotOf(Buffer.from(tagStatePrefix('')))
    await sleep(cluster, 5_000)
    expect([source.calls, errors.length]).toEqual([0, 1])

    cluster.serves = serves
    expect(await cache.getOrSet('key', source.loader, tagged)).toBe('old')
    await sleep(cluster, 500)
    expect(await cache.getOrSet('key', source.loader, tagged)).toBe('new')
  }))
