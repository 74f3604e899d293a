import { expect, it } from 'vitest'
import { largestPrefixes, SizeTally } from '../../../src/observability/hot/size-tally.ts'

it('a complete sample of thousands of prefixes reports the weight that it has lost as an error', () => {
  const tally = new SizeTally()
  tally.fraction = 1
  const truths = new Map<string, number>()
  for (let user = 0; user < 10_000; user += 1) {
    const entry = { bytes: 1_000 + (user % 97), prefixes: ['user:', `user:${user}:`] }
    tally.add(entry)
    for (const prefix of entry.prefixes) truths.set(prefix, (truths.get(prefix) ?? 0) + entry.bytes)
  }
  const sizes = largestPrefixes([tally], 20)
  expect(sizes).toHaveLength(20)
  for (const { name, bytes, standardError } of sizes)
    expect(Math.abs((truths.get(name) ?? 0) - bytes)).toBeLessThanOrEqual(2 * standardError + 1)
  expect(sizes[0]?.standardError).toBeLessThan((truths.get('user:') ?? 0) / 1_000)
})
