import { expect, test } from 'vitest'
import { linkBelow } from '../../../dashboard/src/hot.ts'
import { prefixAccesses, prefixSizes } from '../../src/entries/hot-prefixes.ts'
import { nothingHot } from '../../../dashboard/test/support/scenes.ts'

test('a prefix has a size only if the samples of all nodes together support it', () => {
  const largestPrefixes = [
    { prefix: 'film:', bytes: 2_000, standardError: 900 },
    { prefix: 'user:', bytes: 1_000, standardError: 120 },
    { prefix: 'user:7:', bytes: 30, standardError: 29 },
  ]
  const report = { ...nothingHot, largestPrefixes }
  expect(prefixSizes([report]).map(({ bytes }) => bytes)).toEqual([null, null])
  expect(prefixSizes([report, report])).toEqual([
    { name: 'film:', bytes: null },
    { name: 'user:', bytes: 2_000 },
  ])
})

test('accesses are summed over the nodes', () => {
  const accesses = [
    { prefix: 'a:', reads: 9, misses: 1, writes: 2 },
    { prefix: 'b:', reads: 4, misses: 3, writes: 0 },
  ]
  const report = { ...nothingHot, accesses }
  expect([...prefixAccesses([report, report])]).toEqual([
    ['b:', { reads: 8, misses: 6, writes: 0 }],
    ['a:', { reads: 18, misses: 2, writes: 4 }],
  ])
})

test('a prefix links to the groups below it, or to its keys if it is shown already or is not text', () => {
  expect([linkBelow('a&b:', ''), linkBelow('a:', 'a:'), linkBelow('0xff3a', '')]).toEqual([
    '#/hot?prefix=a%26b%3A',
    '#/keys?db=0&match=a%3A',
    '#/keys?db=0&match=%5Cxff%5Cx3a',
  ])
})

test('a prefix has no size if it has only missed the list of another node', () => {
  const listing = (...prefixes: string[]) => ({
    ...nothingHot,
    largestPrefixes: prefixes.map((prefix) => ({ prefix, bytes: 1_000, standardError: 0 })),
  })
  const common = Array.from({ length: 19 }, (_, at) => `tenant${at}:`)
  const sizeBeside = (other: ReturnType<typeof listing>, wanted: string) =>
    prefixSizes([listing(...common, 'a:'), other]).find(({ name }) => name === wanted)?.bytes
  expect(sizeBeside(listing(...common, 'b:'), 'a:')).toBeNull()
  expect(sizeBeside(listing(...common, 'b:'), 'tenant0:')).toBe(2_000)
  expect(sizeBeside(listing(...common), 'a:')).toBe(1_000)
})
