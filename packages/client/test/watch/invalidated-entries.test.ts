// When a watch checks the tagged entries that it has delivered, given the events of their state.
import { EventEmitter, on } from 'node:events'
import { QuorateError } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import type { Watch } from '../../src/index.ts'
import type { TagDependency } from '../../src/tags/tag-scope.ts'
import { InvalidatedEntries } from '../../src/watch/invalidated-entries.ts'

type Result = Awaited<ReturnType<TagDependency['check']>>

const key = Uint8Array.of(1)

/** Delivers one entry, whose checks end when the test says so. */
function deliver() {
  const state = new EventEmitter()
  const events = on(state, 'event')
  const watch = (async function* () {
    for await (const [event] of events) yield event
  })()
  const checks: { resolve: (result: Result) => void; reject: (error: unknown) => void }[] = []
  const [retries, failed]: [(() => void)[], unknown[]] = [[], []]
  const entries = new InvalidatedEntries({
    timers: {
      after: (_: number, retry: () => void) => (retries.push(retry), { cancel: () => undefined }),
    } as never,
    watchState: () => Object.assign(watch, { ready: Promise.resolve() }) as unknown as Watch,
    found: () => undefined,
    failed: (error) => failed.push(error),
  })
  const check = () => new Promise<Result>((resolve, reject) => void checks.push({ resolve, reject }))
  const entry = { key, version: 7, value: { type: 'integer', integer: 0 }, expiresAt: 0 } as const
  entries.add(entry, { prefix: '', head: 'head', keys: ['tag'], check })
  return {
    entries,
    retries,
    failed,
    emit: (event: object) => state.emit('event', event),
    nextCheck: () => vi.waitUntil(() => checks.shift(), { interval: 1 }),
    invalidated: () => vi.waitUntil(() => entries.take(), { interval: 1 }),
  }
}

test.each<[Result, object]>([
  ['fresh', { type: 'gone', key: 'tag' }],
  ['fresh', { type: 'gap' }],
  ['withoutState', { type: 'set', key: 'head' }],
])(
  'an entry that is %s is checked again after %j, even if that comes during its check',
  async (result, event) => {
    const { emit, nextCheck, invalidated } = deliver()
    const first = await nextCheck()
    emit(event)
    await new Promise(setImmediate)
    first.resolve(result)
    ;(await nextCheck()).resolve(result)
    await new Promise(setImmediate)
    emit(event)
    ;(await nextCheck()).resolve('invalidated')
    expect(await invalidated()).toMatchObject({ key, version: 7 })
  },
)

test('a check that times out is repeated, and a check that the token forbids fails the watch', async () => {
  const { nextCheck, retries, failed } = deliver()
  ;(await nextCheck()).reject(new QuorateError('TIMEOUT', 'not-done', 'too slow'))
  ;(await vi.waitUntil(() => retries.shift(), { interval: 1 }))()
  expect(failed).toEqual([])
  ;(await nextCheck()).reject(new QuorateError('NOT_ALLOWED', 'not-done', 'no right'))
  expect(await vi.waitUntil(() => failed[0], { interval: 1 })).toMatchObject({ code: 'NOT_ALLOWED' })
})

test('the check of an entry that was replaced meanwhile ends nothing', async () => {
  const { entries, nextCheck } = deliver()
  const check = await nextCheck()
  entries.delete(key)
  check.resolve('invalidated')
  await new Promise(setImmediate)
  expect(entries.take()).toBeNull()
})
