// `quorate/next`: the handlers of two processes, called in the order in which Next.js 16 calls them.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { text } from 'node:stream/consumers'
import { connect } from 'quorate'
import { createCacheHandler } from 'quorate/next'

const build = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
writeFileSync(path.join(build, 'BUILD_ID'), 'build-1')
const errors = []
const caches = [
  await connect({ timeout: '1m' }),
  await connect({ timeout: '1m', lazy: true, consistency: 'lease', nearCacheBytes: 2 ** 24 }),
]
const options = { prefix: 'site:', ttl: '1d', timeout: '1m', onError: (error) => errors.push(error) }
const [One, Other] = caches.map((cache) => createCacheHandler(cache, options))
const request = (Handler) => new Handler({ serverDistDir: path.join(build, 'server') })

// Pages.
const context = { kind: 'APP_PAGE' }
const page = { ...context, html: '<h1>News</h1>', headers: { 'x-next-cache-tags': 'topic:news' } }
const read = async () => (await request(Other).get('/news', context))?.value
const site = caches[0].keyspace('site:', { tagScope: 'site:' })
for (const invalidate of [
  () => request(One).revalidateTag('topic:news'),
  () => site.invalidate('topic:news'),
  () => site.invalidate('quorate:all'),
]) {
  const rendering = request(One)
  assert.equal(await rendering.get('/news', context), null)
  await rendering.set('/news', page, context)
  assert.deepEqual(await read(), page)
  await invalidate()
  assert.equal(await read(), undefined)
}

// Functions with 'use cache'.
assert.equal(await One.get('headline', []), undefined)
const entry = {
  value: new Blob(['Rain']).stream(),
  tags: ['weather'],
  timestamp: performance.timeOrigin + performance.now(),
  stale: 300,
  revalidate: 900,
  expire: 3_600,
}
await One.set('headline', Promise.resolve(entry))
await Other.refreshTags()
assert.equal(typeof (await Other.getExpiration()), 'number')
const found = await Other.get('headline', [])
assert.deepEqual(
  [await text(found.value), found.tags.includes('weather'), found.expire],
  ['Rain', true, 3_600],
)
await One.updateTags(['weather'])
assert.equal(await Other.get('headline', []), undefined)

assert.deepEqual(errors, [])
await Promise.all(caches.map((cache) => cache.close()))
rmSync(build, { recursive: true })
