// The check of a pipeline's order finds outdated reads, and accepts what failures and evictions explain.
import { expect, it } from 'vitest'
import { outdatedReadsIn } from '../../../src/shared/workload/string-pipelines.ts'

it.each([
  ['shows the last write', 'SET a 1; MSET b 2 a 2; GET a', '+OK +OK "2"', 0],
  ['misses a write across slots', 'SET a 1; MSET b 2 a 2; GET a', '+OK +OK "1"', 1],
  ['misses a deletion', 'SET a 1; DEL b a; GET a', '+OK :1 "1"', 1],
  ['shows a later write', 'GET a; SET a 1', '"1" +OK', 1],
  ['misses a write that failed', 'SET a 1; SET a 2; GET a', '+OK -ERR "1"', 0],
  ['shows a write that failed', 'SET a 1; SET a 2; GET a', '+OK -ERR "2"', 0],
  ['misses the first write', 'SET a 1; GET a', '+OK nil', 1],
  ['shows a later deletion', 'SET a 1; GET a; DEL a', '+OK nil :1', 1],
  ['shows a deletion that failed', 'SET a 1; DEL a; GET a', '+OK -ERR nil', 0],
  ['misses a first write that failed', 'SET a 1; GET a', '-ERR nil', 0],
])('a GET that %s: %s with %s has %i outdated reads', (_, lines, replies, count) => {
  const commands = lines.split('; ').map((line) => line.split(' '))
  expect(outdatedReadsIn(commands, replies.split(' '), false)).toHaveLength(count)
})

it('a GET may find its key missing if the cluster evicts', () => {
  const commands = ['SET a 1', 'GET a'].map((line) => line.split(' '))
  expect(outdatedReadsIn(commands, ['+OK', 'nil'], true)).toEqual([])
})
