import { expect, test } from 'vitest'
import { searchFor, summarizeHot } from '../src/hot.ts'
import type { HotResponse } from '../../inspection/src/reports.ts'
import { nothingHot } from './support/scenes.ts'

const report = (node: string, fields: Partial<HotResponse>): HotResponse => ({
  ...nothingHot,
  node,
  shards: [1],
  ...fields,
})

test('the counts of several nodes become cluster-wide rates, and a prefix is summed over its shards', () => {
  const seen = summarizeHot([
    report('n1', {
      operations: 500,
      busiestKeys: [{ key: 'a', operations: 50 }],
      busiestPrefixes: [{ prefix: 'user:', operations: 100 }],
      entries: 300,
      entriesSeen: 100,
      largestPrefixes: [{ prefix: 'user:', bytes: 10, standardError: 0 }],
    }),
    report('n2', {
      seconds: 10,
      operations: 1000,
      busiestKeys: [{ key: 'b', operations: 1000 }],
      busiestPrefixes: [{ prefix: 'user:', operations: 100 }],
      entries: 100,
      entriesSeen: 100,
      largestPrefixes: [{ prefix: 'user:', bytes: 5, standardError: 0 }],
    }),
  ])
  expect(seen).toMatchObject({
    nodes: ['n1', 'n2'],
    seconds: 10,
    operationsPerSecond: 200,
    busiestKeys: [
      { name: 'b', amount: 100 },
      { name: 'a', amount: 10 },
    ],
    busiestPrefixes: [{ name: 'user:', amount: 30 }],
    seen: 0.5,
    largestPrefixes: [{ name: 'user:', amount: 15 }],
  })
})

test('the hot-key summary omits a node that leads no shard', () => {
  const reports = [report('n1', { shards: [] }), report('n2', { shards: [1, 4] })]
  expect(summarizeHot(reports)).toMatchObject({ nodes: ['n2'], shards: 2 })
})

test('the hot-key summary of an empty cluster counts as a complete sample', () => {
  expect(summarizeHot([report('n1', {})])).toMatchObject({ seen: 1, operationsPerSecond: 0, busiestKeys: [] })
})

test.each([
  ['odd:\u202egpj*\n', '0', String.raw`odd:\xe2\x80\xaegpj\x2a\x0a`],
  ['0x41ff', '0', String.raw`\x41\xff`],
  ['0x006462330000ff', '3', String.raw`\x00\xff`],
  ['0x0064623136007b31367dff', '16', String.raw`\xff`],
  ['0x41', '0', '0x41'],
  ['\0db3\0{3}é', '3', '{3}é'],
  ['\0db16\0{16}0xff', '16', '0xff'],
  ['\0db16\0{17}a', 'all', String.raw`\x00db16\x00{17}a`],
])('hot key %# links to a search in its database, with invisible characters escaped', (key, db, match) => {
  expect(searchFor(key)).toEqual({ db, match })
})
