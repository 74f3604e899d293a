// What a program is told when something fails: codes, outcomes, and the warning for a misspelled option.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { connect, QuorateError } from 'quorate'

const endpoints = process.env.QUORATE_ENDPOINTS
const cache = await connect(endpoints, { timeout: 60_000 })
const key = 'released:failures'

async function failureOf(promise) {
  const error = await promise.then(
    () => assert.fail('it should have failed'),
    (reason) => reason,
  )
  assert.ok(error instanceof QuorateError && error instanceof Error)
  assert.equal(error.name, 'QuorateError')
  assert.ok(error.message.length > 0)
  assert.ok(error.hint === undefined || typeof error.hint === 'string')
  return `${error.code} ${error.outcome}`
}

await cache.set(key, 'Ada')
assert.equal(await failureOf(cache.incr(key)), 'NOT_A_NUMBER not-done')
await cache.set(key, Number.MAX_SAFE_INTEGER)
assert.equal(await failureOf(cache.incr(key)), 'OVERFLOW not-done')
assert.equal(await failureOf(cache.get('')), 'KEY_INVALID not-done')
assert.equal(await failureOf(cache.get('k'.repeat(16_385))), 'KEY_INVALID not-done')
assert.equal(await failureOf(cache.set(key, undefined)), 'VALUE_INVALID not-done')
assert.equal(await failureOf(cache.set(key, () => 1)), 'VALUE_INVALID not-done')
assert.equal(await failureOf(cache.set(key, 'x'.repeat(2 ** 25))), 'VALUE_TOO_LARGE not-done')
assert.equal(await failureOf(cache.set(key, 1, { ttl: 0.5 })), 'ARGUMENT_INVALID not-done')
assert.equal(await failureOf(cache.set(key, 1, { timeout: 60_001 })), 'ARGUMENT_INVALID not-done')
for (const wrong of [{ timeout: 0 }, { codec: 'xml' }, { nearCacheBytes: -1 }])
  assert.equal(await failureOf(connect(endpoints, wrong)), 'ARGUMENT_INVALID not-done')
assert.equal(await failureOf(connect('nowhere')), 'ARGUMENT_INVALID not-done')
assert.equal(
  await failureOf(cache.get(key, { consistency: 'stale', maxAge: -1 })),
  'ARGUMENT_INVALID not-done',
)
assert.equal(await failureOf(cache.getOrSet(key, () => 1, { lease: 0 })), 'ARGUMENT_INVALID not-done')
assert.equal(await failureOf(connect('127.0.0.1:1', { timeout: 100 })), 'CANNOT_CONNECT not-done')
assert.equal(await failureOf(cache.set(key, 'Grace', { signal: AbortSignal.abort() })), 'ABORTED not-done')
const rival = await connect(endpoints, { timeout: 60_000 })
assert.equal(
  await failureOf(
    cache.update(
      key,
      async (seen) => {
        await cache.incr(`${key}:other`)
        await rival.set(key, seen)
        return seen
      },
      { attempts: 1 },
    ),
  ),
  'CONFLICT not-done',
)
await rival.close()
const [refused] = (
  await cache.setMany([[`${key}:function`, () => 1]]).catch((error) => error.results)
).values()
assert.ok(refused instanceof QuorateError && refused.code === 'VALUE_INVALID')
assert.equal(await cache.get(key), Number.MAX_SAFE_INTEGER)

// An error names its call.
await cache.set('name', 'Ada')
await assert.rejects(cache.incr('name'), (error) => error.operation === 'incr' && error.key === 'name')

const warned = once(process, 'warning')
await cache.set('released:misspelled', 'Ada', { tagz: ['users'] })
const [warning] = await warned
assert.equal(warning.code, 'QUORATE_OPTION_IGNORED')
assert.match(warning.message, /tags/)
assert.equal(await cache.get('released:misspelled'), 'Ada')

await cache.close()
assert.equal(await failureOf(cache.get(key)), 'CLOSED not-done')
