import { expect, test } from 'vitest'
import { diskTable } from '../../src/operator/disk-table.ts'
import { withNode } from '../../../inspection/test/support/cluster-info.ts'

const MIB = 2 ** 20
const space = { freeBytes: 300 * MIB, reserveBytes: 100 * MIB }
const rowsOf = (disk: object): string[] =>
  diskTable(withNode(0, { disk }), false)
    .trim()
    .split('\n')
    .map((line) => line.replaceAll(/ {2,}/g, '|'))

test('the status lists what fills a disk, and the sum', () => {
  const used = { log: 64 * MIB, tables: 10 * MIB, values: 80 * MIB, garbage: 30 * MIB, other: 16 * MIB }
  expect(rowsOf({ ...space, used })).toEqual([
    'DISK|FREE|RESERVE|USED|LOG|TABLES|VALUES|GARBAGE|OTHER',
    'n1|300 MiB|100 MiB|200 MiB|64 MiB|10 MiB|80 MiB|30 MiB|16 MiB',
  ])
})

test('the status shows no figure that an older node does not report', () => {
  expect(rowsOf(space)[1]).toBe('n1|300 MiB|100 MiB|-|-|-|-|-|-')
  expect(diskTable(withNode(0, {}), false)).toBe('')
})
