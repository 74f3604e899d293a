// Which late writes the checker of the workload `resends` excuses.
import { expect, it } from 'vitest'
import { checkResends, type ClusterSample, type SentWrite } from '../../../src/shared/check/resends.ts'

/** The port is at n1, and n2 leads at first. The fault lasts from 100 ms to `endMs`. */
function samplesOf(fault: string, endMs: number): ClusterSample[] {
  return Array.from({ length: 140 }, (_, tick) => {
    const atMs = 50 * tick
    const now = atMs >= 100 && atMs < endMs ? fault : 'none'
    const nodes = new Map([['n1', { ownMs: atMs, isPaused: now === 'stall' }]])
    if (now !== 'crash') nodes.set('n2', { ownMs: atMs, isPaused: now === 'slow leader' })
    const leader = { node: 'n2', term: atMs < 100 || fault === 'slow leader' ? 1 : 2 }
    return { atMs, nodes, leaders: new Map(now === 'none' || now === 'stall' ? [[1, leader]] : []) }
  })
}

const writeOf = (value: string, change: Partial<SentWrite> = {}): SentWrite => ({
  value,
  node: 'n1',
  shard: 1,
  sentMs: 90,
  mayShareCall: false,
  leftMs: 290,
  reply: null,
  attempts: [],
  ...change,
})

it.each([
  ['stall', 6_000, [6_000], {}, 1],
  ['stall', 6_000, [6_000], { leftMs: Infinity }, 1],
  ['stall', 6_000, [91], {}, 0],
  ['stall', 4_000, [4_000], {}, 0],
  ['stall', 4_000, [4_000], { reply: '-ERR ABORTED; nothing was done' }, 1],
  ['stall', 4_000, [], {}, 1],
  ['crash', 450, [91, 460], {}, 1],
  ['crash', 450, [91, 460], { leftMs: Infinity }, 0],
  ['crash', 450, [91, 460], { mayShareCall: true }, 0],
  ['crash', 450, [460], { mayShareCall: true }, 1],
  ['partition', 450, [460], {}, 0],
  ['partition', 900, [910], {}, 1],
  ['slow leader', 900, [910], {}, 0],
])('%s until %i ms, attempts at %j, %o: %i violations', (fault, endMs, times, change, count) => {
  const old = writeOf('old', change)
  for (const atMs of times) old.attempts.push({ atMs, writes: [old, writeOf('other', { leftMs: Infinity })] })
  const keys = [{ key: 'k', writes: [old, writeOf('new')], finalValue: 'old' }]
  expect(checkResends(keys, samplesOf(fault, endMs))).toHaveLength(count)
})

it('a key without any of its values has lost a write', () => {
  expect(checkResends([{ key: 'k', writes: [writeOf('new')], finalValue: null }], [])).toHaveLength(1)
})
