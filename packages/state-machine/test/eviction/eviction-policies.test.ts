// How well a shard chooses its victims, compared with published policies. EVICTION_POLICIES=300000 prints the
// table.
import process from 'node:process'
import { expect, test, vi } from 'vitest'
import { policies, type PolicyName, policyTable } from '../support/policy-table.ts'

// The test runs hundreds of thousands of commands on loaded cores.
vi.setConfig({ testTimeout: 600_000 })

const requested = process.env['EVICTION_POLICIES']

test('the eviction policy hits about as often as S3-FIFO, and more often than LRU on skewed traces', () => {
  const rows = policyTable(Number(requested ?? 40_000))
  const names = Object.keys(policies) as PolicyName[]
  const lines = rows.map(({ trace, hits }) => [trace, ...names.map((name) => hits[name].toFixed(1))])
  const table = [['', ...names], ...lines].map((cells) => `| ${cells.join(' | ')} |\n`).join('')
  if (requested !== undefined) process.stdout.write(table)
  for (const { trace, hits } of rows) {
    // In a loop, all depends on which keys happen to stay. LRU never hits there.
    const least = trace.includes('loop') ? hits['S3-FIFO'] / 2 : hits['S3-FIFO'] - 1.5
    expect(hits.Quorate, `${trace}\n${table}`).toBeGreaterThan(least)
  }
  // After a shift, older counts stand for a while, and recency does better.
  const steady = rows.filter(({ trace }) => trace.startsWith('Zipf') && !trace.includes('shifts'))
  for (const { trace, hits } of steady) expect(hits.Quorate, `${trace}\n${table}`).toBeGreaterThan(hits.LRU)
})
