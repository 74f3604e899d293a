import { expect, test } from 'vitest'
import { moveTable, summaryOf } from '../../src/operator/overview.ts'

test('a shard that moves in two steps counts each new replica once', () => {
  const sizes = { ofShard: () => 64 * 1_048_576 }
  const next = [
    { group: 1, nodes: ['n2', 'n3', 'n4'], coming: ['n4'], going: ['n1'], why: 'balance' },
    { group: 1, nodes: ['n3', 'n4', 'n5'], coming: ['n4', 'n5'], going: ['n1', 'n2'], why: 'balance' },
  ]
  expect(summaryOf(next, sizes)).toBe('1 shard will change nodes; 128 MiB will be copied to n4, n5')
  expect(moveTable({ view: { underWay: [], next }, nodes: [], sizes }, false)).toContain('128 MiB')
})
