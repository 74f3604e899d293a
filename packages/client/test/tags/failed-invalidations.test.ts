// `retryInvalidations`, one rule or race at a time (docs/internals/tags.md, "Failed invalidations").
import { slotOf, tagStatePrefix } from '@quorate/protocol'
import { expect, onTestFinished, test } from 'vitest'
import { connect, type KeyspaceOptions, type QuorateError } from '../../src/index.ts'
import {
  createFakeCluster,
  type FakeCluster,
  must,
  type ReceivedRequest,
  type ScriptedResponse,
} from '../support/fake-cluster.ts'
import { inVirtualTime } from '../support/loaders.ts'
import { ending, refused } from '../support/scripted.ts'

const tags = ['user:1']
const retrying = { retryInvalidations: true } as const
const quick = { timeout: 50 }
const manyTags = Array.from({ length: 10_001 }, (_, at) => `post:${at}`)

const isInvalidation = (request: ReceivedRequest): boolean =>
  request.type === 'write' &&
  request.section.kind === 'commands' &&
  request.section.commands.some(({ op }) => op === 'transact')

function answerInvalidations(cluster: FakeCluster, response: ScriptedResponse): void {
  cluster.script = (request) => (isInvalidation(request) ? response : 'serve')
}

const sleep = ({ time }: FakeCluster, ms: number): Promise<void> =>
  new Promise((resolve) => void time.timers.after(ms, resolve))

/** Ends the outage, and lets enough virtual time pass for every retry. */
function recover(cluster: FakeCluster): Promise<void> {
  cluster.script = () => 'serve'
  return sleep(cluster, 10_000)
}

test('a failed invalidation of one keyspace hides entries from all keyspaces of its scope, and later from other clients', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const [earlier, foreign] = [
      cache.keyspace('k:', { tagScope: '' }),
      cache.keyspace('k:', { tagScope: 'x' }),
    ]
    await Promise.all([
      cache.set('a', 1, { tags }),
      earlier.set('a', 1, { tags }),
      earlier.set('b', 2, { tags: ['news'] }),
      foreign.set('c', 3, { tags }),
    ])
    answerInvalidations(cluster, refused('DISK_FULL'))
    await expect(cache.keyspace('k:', retrying).invalidate(tags, quick)).rejects.toThrow('DISK_FULL')
    expect(await earlier.getMany(['a', 'b'])).toEqual(new Map([['b', 2]]))
    expect(await cache.get('k:b', { tags })).toBeUndefined()
    expect([await earlier.has('a'), await earlier.has('b')]).toEqual([false, true])
    expect(await cache.set('a', 0, { ifAbsent: true })).toMatchObject({ applied: false, value: undefined })
    expect([await foreign.get('c'), await other.get('a')]).toEqual([3, 1])
    await recover(cluster)
    expect(await other.get('a')).toBeUndefined()
    await cache.set('a', 4, { tags })
    expect(await cache.get('a')).toBe(4)
  }))

test('a failed soft invalidation makes an entry stale, and does not weaken a failed hard invalidation', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const keyspace = cache.keyspace('k:', retrying)
    const stale = { allowStale: true }
    await cache.set('soft', 1, { tags: ['news'], ...stale })
    await cache.set('hard', 2, { tags, ...stale })
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(keyspace.invalidate(tags, quick))
    await ending(keyspace.invalidate(['news', ...tags], { stale: true, ...quick }))
    for (const reader of [cache, other]) {
      expect(await reader.getEntry('soft', stale)).toMatchObject({ value: 1, stale: true })
      expect([await reader.get('soft'), await reader.getEntry('hard', stale)]).toEqual([undefined, undefined])
      await recover(cluster)
    }
  }))

test.each([
  ['its own tag', tags, []],
  ['the overflow tag that replaces its tag', ['all'], manyTags],
])('a read that began before the retry arrived does not use the old state of %s', async (_, named, later) => {
  const cluster = await createFakeCluster()
  const run = <T>(promise: Promise<T>) => cluster.time.until(promise)
  const options = { runtime: cluster.runtime, retryInvalidations: { overflowTag: 'all' } }
  const cache = await run(connect(cluster.addresses, options))
  const shardOf = (key: string) => cluster.map.slots[slotOf(Buffer.from(key))]
  const key = must(
    ['a', 'b', 'c', 'd'].find((name) => shardOf(name) !== shardOf(`${tagStatePrefix('')}head`)),
  )
  const aborted = { signal: AbortSignal.abort() }
  await run(cache.set(key, 'old', { tags: [...tags, 'all'] }))
  await run(ending(cache.invalidate(tags, aborted)))
  // Only the entry's shard is busy, so the tag's shard answers lookups at once, and then takes the retry.
  cluster.script = ({ group }, { address }) =>
    group === shardOf(key) ? refused('OVERLOADED', address) : 'serve'
  const read = cache.get(key, { tags: named, timeout: '1m' })
  await run(ending(cache.invalidate(later, aborted)))
  await run(sleep(cluster, 1_000).then(() => recover(cluster)))
  expect(await run(read)).toBeUndefined()
})

test('an earlier invalidation that succeeds does not confirm the running retry of a later one', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const keyspace = cache.keyspace('k:', retrying)
    answerInvalidations(cluster, 'apply')
    const earlier = keyspace.invalidate(tags, { timeout: '1m' })
    await sleep(cluster, 10)
    const sequenceOf = (request: ReceivedRequest) =>
      request.type === 'write' && request.section.kind === 'commands'
        ? request.section.commands[0]?.sequence
        : undefined
    const first = sequenceOf(must(cluster.received.at(-1)).request)
    await other.set('a', 'old', { tags })
    await ending(keyspace.invalidate(tags, { signal: AbortSignal.abort() }))
    cluster.script = (request, { address }) =>
      isInvalidation(request) && sequenceOf(request) !== first ? refused('OVERLOADED', address) : 'serve'
    // The earlier invalidation has lost its reply, and is sent again on the next connection.
    await sleep(cluster, 1_000)
    cluster.hub.cut(() => true)
    await earlier
    expect([await cache.get('a'), await other.get('a')]).toEqual([undefined, 'old'])
  }))

test.each<[string, KeyspaceOptions, 'DISK_FULL' | 'NOT_ALLOWED']>([
  ['with retryInvalidations: false', { retryInvalidations: false }, 'DISK_FULL'],
  ['if the token forbids it', retrying, 'NOT_ALLOWED'],
])('a failed invalidation is neither obeyed nor repeated %s', (_, options, code) =>
  inVirtualTime(async ({ cluster, cache }) => {
    await cache.set('a', 1, { tags })
    answerInvalidations(cluster, refused(code))
    expect(await ending(cache.keyspace('k:', options).invalidate(tags, quick))).toMatchObject({ code })
    expect(await cache.get('a')).toBe(1)
    await recover(cluster)
    expect(await cache.get('a')).toBe(1)
  }),
)

test('a retry that the token forbids is reported once, and is still obeyed and repeated', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    await cache.set('a', 1, { tags })
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
    answerInvalidations(cluster, refused('NOT_ALLOWED'))
    await sleep(cluster, 2_000)
    expect(errors).toMatchObject([{ code: 'NOT_ALLOWED' }])
    expect(await cache.get('a')).toBeUndefined()
    await recover(cluster)
    expect(await other.get('a')).toBeUndefined()
  }))

test('more than 10,000 failed tags are replaced by the overflow tag of their own keyspace', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const posts = cache.keyspace('k:', { retryInvalidations: { overflowTag: 'posts' } })
    await cache.set('post', 1, { tags: ['posts'] })
    await cache.set('user', 2, { tags })
    await cache.set('news', 3, { tags: ['news'] })
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
    await ending(posts.invalidate(manyTags, quick))
    for (const reader of [cache, other]) {
      expect(await reader.getMany(['post', 'user', 'news'])).toEqual(new Map([['news', 3]]))
      await recover(cluster)
    }
  }))

test('without an overflow tag, more than 10,000 failed tags invalidate the whole scope, with one error event', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push((error as QuorateError).message))
    await cache.set('tagged', 1, { tags })
    await cache.set('plain', 2)
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(manyTags, quick))
    await ending(cache.keyspace('k:', retrying).invalidate(manyTags, quick))
    for (const reader of [cache, other]) {
      expect(await reader.getMany(['tagged', 'plain'])).toEqual(new Map([['plain', 2]]))
      await recover(cluster)
    }
    expect(errors).toEqual([expect.stringContaining('will invalidate all its tags')])
  }))

test("a keyspace of another scope inherits the client's retries, but not its overflow tag", () =>
  inVirtualTime(async ({ cluster }) => {
    const cache = await connect(cluster.addresses, {
      runtime: cluster.runtime,
      retryInvalidations: { overflowTag: 'all' },
    })
    cache.on('error', () => undefined)
    const keyspace = cache.keyspace('k:', { tagScope: 'x' })
    await keyspace.set('a', 1, { tags: ['post:1'] })
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(keyspace.invalidate(manyTags, quick))
    expect(await keyspace.get('a')).toBeUndefined()
  }))

test('a queue of several transactions arrives completely, and so does a failed invalidateAll', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    const keyspace = cache.keyspace('k:', retrying)
    for (const invalidate of [
      () => keyspace.invalidate([...manyTags.slice(0, 700), ...tags], quick),
      () => keyspace.invalidateAll(quick),
    ]) {
      await cache.set('a', 1, { tags })
      answerInvalidations(cluster, refused('DISK_FULL'))
      await ending(invalidate())
      expect([await cache.get('a'), await other.get('a')]).toEqual([undefined, 1])
      await recover(cluster)
      expect(await other.get('a')).toBeUndefined()
    }
  }))

test('close with a timeout repeats a failed invalidation at once, and waits for it', () =>
  inVirtualTime(async ({ cluster, cache, other }) => {
    await cache.set('a', 1, { tags })
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
    answerInvalidations(cluster, 'serve')
    await cache.close(quick)
    expect(await other.get('a')).toBeUndefined()
  }))

test.each([{}, { timeout: 1_000 }])(
  'close(%j) reports the lost invalidations, and ends the retries',
  (options) =>
    inVirtualTime(async ({ cluster, cache, events }) => {
      const errors: unknown[] = []
      cache.on('error', ({ error }) => errors.push(error))
      answerInvalidations(cluster, refused('DISK_FULL'))
      await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
      await cache.close(options)
      events.length = 0
      await recover(cluster)
      expect(errors).toMatchObject([{ code: 'CLOSED', cause: { tagScope: '', tags } }])
      expect(events).toEqual([])
    }),
)

test('a plain close ends the wait of an earlier close for a failed invalidation', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    cache.on('error', () => undefined)
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
    const patient = cache.close({ timeout: '1m' }).then(() => 'closed')
    await sleep(cluster, 1_000)
    await cache.close()
    expect(await Promise.race([patient, sleep(cluster, 1_000)])).toBe('closed')
  }))

test('without an error listener, lost invalidations become a process warning', async () => {
  const warned = new Promise((resolve) => {
    const listener = (warning: Error & { code?: string }) => {
      if (warning.code === 'QUORATE_INVALIDATION_LOST') resolve(warning.message)
    }
    process.on('warning', listener)
    onTestFinished(() => void process.off('warning', listener))
  })
  await inVirtualTime(async ({ cluster, cache }) => {
    answerInvalidations(cluster, refused('DISK_FULL'))
    await ending(cache.keyspace('k:', retrying).invalidate(tags, quick))
    await cache.close()
  })
  expect(await warned).toBe(
    'the client was closed before it could invalidate "user:1" in the default tag scope',
  )
})

test.each([['yes'], [null], [{}], [{ overflowTag: '' }]])(
  'keyspace refuses %j as retryInvalidations',
  (retryInvalidations) =>
    inVirtualTime(async ({ cache }) => {
      expect(() => cache.keyspace('k:', { retryInvalidations } as KeyspaceOptions)).toThrow(
        /retryInvalidations must be|a tag must/,
      )
    }),
)

test('the error of a kept invalidation says that it is repeated, and does not promise that it has no effect', () =>
  inVirtualTime(async ({ cluster, cache }) => {
    answerInvalidations(cluster, refused('DISK_FULL'))
    const once = cache.keyspace('k:', { retryInvalidations: false })
    await expect(once.invalidate(tags, quick)).rejects.toMatchObject({ outcome: 'not-done' })
    await expect(cache.invalidate(tags, quick)).rejects.toMatchObject({
      code: 'DISK_FULL',
      outcome: 'unknown',
      message: expect.stringContaining('repeats it until it arrives'),
    })
    await recover(cluster)
  }))
