// How an import tells the tagged entries of its own cluster from those of another. The model's round trips test the commands.
import { encodeTaggedValue, tagOriginOf, wildcardOriginOf } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { foreignTagsTest } from '../../src/backup/foreign-tags.ts'

test.each([
  ['the default scope', 'page:1', tagOriginOf('own', ''), false],
  ['a prefix of its key', 'next:page', tagOriginOf('own', 'next:'), false],
  ['a prefix of its name in a database', '\0db16\0{16}next:page', tagOriginOf('own', 'next:'), false],
  ['a scope with wildcards', 'next:page', wildcardOriginOf(tagOriginOf('own', 'next:')), false],
  ['the given scope', 'page:1', tagOriginOf('own', 'given:'), false],
  ['a scope that nothing names', 'page:1', tagOriginOf('own', 'unnamed:'), true],
  ['another cluster', 'page:1', tagOriginOf('other', ''), true],
])('an import judges an entry with tags of %s', (_, key, origin, isForeign) => {
  const stored = encodeTaggedValue({ origin, moment: 1, tags: ['a'], value: { type: 'integer', integer: 1 } })
  expect(foreignTagsTest('own', 'given:')({ key: Buffer.from(key), stored })).toBe(isForeign)
})
