// What `quorate dev` says about its cluster's limits and its Redis port.
import { defaultRedisSettings, QuorateError } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import type { CliContext } from '../../src/context.ts'
import { applyRedisFlags } from '../../src/dev/redis-settings.ts'
import type { RedisFlags } from '../../src/operator/redis-settings.ts'
import { openTerminal } from '../support/fake-cache.ts'

async function printed(standalone: boolean, flags: RedisFlags): Promise<string> {
  const { cache, interruption } = openTerminal()
  cache.admin.current = {
    ...cache.admin.current,
    maxBytes: 2 ** 28,
    redis: { ...defaultRedisSettings, standalone },
  }
  vi.spyOn(cache.admin, 'apply').mockRejectedValue(new QuorateError('UNSAFE', 'not-done', 'it holds keys'))
  let text = ''
  const context = { ...({} as CliContext), signal: interruption.signal, connect: async () => cache }
  await applyRedisFlags({ ...context, err: (more) => (text += more) }, ['127.0.0.1:9000'], {}, flags)
  return text
}

test('dev says what the cache and each database may hold', async () => {
  expect(await printed(true, {})).toBe(
    'the cache may hold 256 MiB, and each Redis database another 128 MiB\n',
  )
})

test.each<RedisFlags>([{}, { standalone: true }, { evictionPolicy: [[0, 'allkeys-lru']] }])(
  'with %j, dev goes on in an older cluster that holds keys, and prints the step',
  async (flags) => {
    expect(await printed(false, flags)).toContain('--standalone on --endpoints 127.0.0.1:9000\n')
  },
)
