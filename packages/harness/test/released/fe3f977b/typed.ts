// What a program in TypeScript says of the package since 66dfe779. It is compiled, with the types of today, and never run.
import {
  type Cache,
  connect,
  type ConnectOptions,
  type Duration,
  durationMs,
  type ErrorCode,
  type GetEntryOptions,
  type GetManyOptions,
  type GetOrSetOptions,
  type InvalidateOptions,
  type LimitOptions,
  type LimitResult,
  type LoadContext,
  type Loader,
  type Moment,
  type SetOptions,
  type Tagging,
  type TagOptions,
  type UnreadableOption,
} from 'quorate'
import { type CacheHandlerOptions, createCacheHandler, type NextCacheHandler } from 'quorate/next'
import { createNode } from 'quorate/node'
import { createTestCache, type TestCache, type TestCacheOptions } from 'quorate/testing'

export async function durations(ttl: Duration = '10m'): Promise<number> {
  const connecting: ConnectOptions<Duration> = { timeout: '5s', tagScope: 'shop:' }
  const cache: Cache = await connect(connecting)
  const text: SetOptions<Duration> = { ttl }
  const numeric: SetOptions = { ttl: durationMs(ttl, 'ttl') }
  await cache.set('a', new Map([[1, new Date()]]), text)
  await cache.touch('a', '1.5h')
  cache.on('replaced', ({ error }) => console.error(error.code))
  await (await connect()).close()
  return (numeric.ttl ?? 0) + 1
}

export async function loaders(cache: Cache): Promise<string | undefined> {
  const load: Loader<string, LoadContext> = ({ setTtl, tag, signal }) => {
    setTtl('1h')
    tag('user:1', ['shop:2'])
    return String(signal.aborted)
  }
  const options: GetOrSetOptions<Duration> = { ttl: '10m', keepLoading: '1m', tags: [] }
  await cache.getOrSet('report', load, options)
  const users = cache.keyspace<{ name: string }>('user:', { tags: ['users'], tagScope: 'user:' })
  return (await users.getOrSet('1', () => undefined as { name: string } | undefined))?.name
}

export async function tags(cache: Cache): Promise<readonly string[] | undefined> {
  const tagging: Tagging = cache
  const since: Moment = await tagging.moment()
  const tagged: TagOptions = { tags: ['news'], since, allowStale: true }
  await cache.set('page', 'text', { ...tagged, ttl: '1h' })
  const softly: InvalidateOptions = { stale: true }
  await tagging.invalidate(['news'], softly)
  await tagging.invalidate('news')
  await tagging.invalidateAll()
  const reading: GetEntryOptions = { allowStale: true, tags: ['path:/news'] }
  const entry = await cache.getEntry('page', reading)
  console.log(entry?.stale, entry?.moment?.length)
  return entry?.tags
}

export async function unreadable(cache: Cache): Promise<void> {
  const skipping: UnreadableOption = { onUnreadable: (error, key) => console.log(error.code, key.length) }
  const many: GetManyOptions = skipping
  await cache.getMany(['a'], many)
  for await (const { evict } of cache.scan('a', skipping)) console.log(evict === false)
  await cache.watch({ prefix: 'a' }, skipping).ready
}

export async function limit(cache: Cache): Promise<number> {
  const rule: LimitOptions = { max: 5, window: '1m', cost: 2 }
  const { allowed, remaining, resetMs }: LimitResult = await cache.limit('logins', rule)
  await cache.keyspace('rate:').limit('logins', { max: 5, window: 1_000 })
  return allowed ? remaining : resetMs
}

export const refusal: ErrorCode = 'WRONG_TYPE'

export async function testing(options: TestCacheOptions = { timeout: '1s' }): Promise<Cache> {
  const cache: TestCache = await createTestCache(options)
  await cache.advanceTime('10m')
  return cache.connect({ consistency: 'lease' })
}

export function next(cache: Cache): NextCacheHandler {
  const options: CacheHandlerOptions = {
    prefix: 'next:',
    ttl: '7d',
    timeout: 1_000,
    onError: (error) => console.error(error.message),
  }
  return createCacheHandler(cache, options)
}

export function embedded(): number | undefined {
  const { level, features, maxBytes, shards } = createNode({ name: 'n1', dataDirectory: 'data' }).status()
  console.log(features, maxBytes, shards[0]?.databases?.[0]?.bytesMax)
  return level?.cluster
}
