// How an import tells the tagged entries of its own cluster from those of another. The model's round trips test the commands.
import { encodeTaggedValue, tagOriginOf, wildcardOriginOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { SavedOrigins } from '../../src/backup/foreign-tags.ts'

function areForeign(...entries: (readonly [key: string, origin: string])[]): boolean {
  const origins = new SavedOrigins()
  for (const [key, origin] of entries) {
    const stored = encodeTaggedValue({
      origin,
      moment: 1,
      tags: ['a'],
      value: { type: 'integer', integer: 1 },
    })
    origins.add({ key: Buffer.from(key), stored })
  }
  return origins.areForeign('own', 'given:')
}

test.each([
  ['the default scope', 'page:1', tagOriginOf('own', ''), false],
  ['a prefix of its key', 'next:page', tagOriginOf('own', 'next:'), false],
  ['a prefix of its name in a database', '\0db16\0{16}next:page', tagOriginOf('own', 'next:'), false],
  ['a scope with wildcards', 'next:page', wildcardOriginOf(tagOriginOf('own', 'next:')), false],
  ['the given scope', 'page:1', tagOriginOf('own', 'given:'), false],
  ['a scope that nothing names', 'page:1', tagOriginOf('own', 'unnamed:'), true],
  ['another cluster', 'page:1', tagOriginOf('other', ''), true],
])('an import judges an entry with tags of %s', (_, key, origin, isForeign) => {
  expect(areForeign([key, origin])).toBe(isForeign)
})

test('one scope of its own cluster lets an import write the entries of all scopes, in any order', () => {
  const entries = [
    ['page:1', tagOriginOf('own', 'unnamed:')],
    ['next:page', tagOriginOf('own', 'next:')],
  ] as const
  expect([areForeign(...entries), areForeign(...entries.toReversed())]).toEqual([false, false])
})
