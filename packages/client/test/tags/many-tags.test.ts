// Entries with many tags, for which a family's key can answer (docs/internals/tags.md, "Many tags").
import { tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import type { Cache } from '../../src/index.ts'
import { ENTRY_TAGS_MAX, FAMILY_TAGS_MIN } from '../../src/limits.ts'
import { must } from '../support/fake-cluster.ts'
import { inVirtualTime } from '../support/loaders.ts'
import { range, Shop } from '../support/pages.ts'
import { refused } from '../support/scripted.ts'

/** Stores rows 0, 1, ... with `each` tags of the kind `row`, and returns a loader that reads them. */
async function wideRows(cache: Cache, count: number, each: number) {
  const keys = range(count).map((at) => `wide:${at}`)
  for (const [at, key] of keys.entries())
    await cache.set(key, 1, { tags: range(each, at * each).map((id) => `row:${id}`) })
  return async () => (await cache.getMany(keys)).size
}

test('only a page with too many tags has wildcards, and another origin, which set accepts', () =>
  inVirtualTime(async ({ cache }) => {
    const render = await wideRows(cache, 2, ENTRY_TAGS_MAX / 2)
    const originOf = (moment?: string) => must(moment).split('-')[0]
    const origin = originOf(await cache.moment())
    await cache.getOrSet('fits', render)
    await cache.getOrSet('exceeds', render, { tags: ['news'] })
    const [fits, exceeds] = [must(await cache.getEntry('fits')), must(await cache.getEntry('exceeds'))]
    expect([fits.tags?.length, originOf(fits.moment)]).toEqual([ENTRY_TAGS_MAX, origin])
    expect(exceeds.tags).toEqual(['news', 'row:*'])
    expect(originOf(exceeds.moment)).not.toBe(origin)
    await cache.set('copy', 1, { tags: exceeds.tags, since: exceeds.moment })
    expect(await cache.get('copy')).toBe(1)
    await cache.invalidate('row:7')
    expect(await cache.get('copy')).toBeUndefined()
  }))

test('a page with too many kinds of tags is not stored', () =>
  inVirtualTime(async ({ cache }) => {
    const errors: unknown[] = []
    cache.on('error', ({ error }) => errors.push(error))
    await cache.set('a', 1, { tags: range(ENTRY_TAGS_MAX).map((kind) => `${kind}:x`) })
    expect(await cache.getOrSet('page', () => cache.get('a'), { tags: ['news'] })).toBe(1)
    expect(await cache.get('page')).toBeUndefined()
    expect(errors).toMatchObject([{ code: 'VALUE_INVALID' }])
  }))

test.each([FAMILY_TAGS_MIN, ENTRY_TAGS_MAX])(
  'a failed invalidation of one tag hides a page of twice %i tags',
  (each) =>
    inVirtualTime(async ({ cluster, cache }) => {
      await cache.getOrSet('page', await wideRows(cache, 2, each))
      expect(await cache.get('page')).toBe(2)
      cluster.script = ({ type }) => (type === 'write' ? refused('DISK_FULL') : 'serve')
      const retrying = cache.keyspace('k:', { retryInvalidations: true })
      await expect(retrying.invalidate('row:1', { timeout: 50 })).rejects.toMatchObject({
        outcome: 'unknown',
      })
      expect(await cache.get('page')).toBeUndefined()
    }),
)

test('the load of a page extends the state of each tag, which the page needs once its family has changed', () =>
  inVirtualTime(async ({ cache }) => {
    const ttl = 7_200_000
    await new Shop().total(cache, 'page', range(FAMILY_TAGS_MIN), { ttl })
    for (const name of ['family/row', 'tag/row:0'])
      expect((await cache.getEntry(tagStatePrefix('') + name))?.ttl).toBeGreaterThan(ttl)
  }))
