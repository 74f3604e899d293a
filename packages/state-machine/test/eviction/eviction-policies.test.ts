// How well the eviction hand chooses, compared with published policies. EVICTION_POLICIES=500000 prints the table of
// docs/internals/time.md, "Eviction".
import process from 'node:process'
import { expect, test, vi } from 'vitest'
import { policies, type PolicyName, policyTable } from '../support/policy-table.ts'

// The test runs hundreds of thousands of commands on loaded cores.
vi.setConfig({ testTimeout: 600_000 })

const requested = process.env['EVICTION_POLICIES']

test('the eviction policy hits about as often as SIEVE, and more often than LRU on skewed traces', () => {
  const rows = policyTable(Number(requested ?? 40_000))
  const names = Object.keys(policies) as PolicyName[]
  const lines = rows.map(({ trace, hits }) => [trace, ...names.map((name) => hits[name].toFixed(1))])
  const table = [['', ...names], ...lines].map((cells) => `| ${cells.join(' | ')} |\n`).join('')
  if (requested !== undefined) process.stdout.write(table)
  for (const { trace, hits } of rows)
    expect(hits.Quorate, `${trace}\n${table}`).toBeGreaterThan(hits.SIEVE - 2.5)
  // After a shift, older marks stand for a while, and recency does better.
  const steady = rows.filter(({ trace }) => trace.startsWith('Zipf') && !trace.includes('shifts'))
  for (const { trace, hits } of steady) expect(hits.Quorate, `${trace}\n${table}`).toBeGreaterThan(hits.LRU)
})
