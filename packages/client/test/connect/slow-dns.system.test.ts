// A client's real sockets, with a resolver that answers only when the test says so.
import dns from 'node:dns'
import type { LookupFunction } from 'node:net'
import { afterEach, expect, test, vi } from 'vitest'
import { connect } from '../../src/index.ts'

afterEach(() => void vi.restoreAllMocks())

const failureOf = (target: string, timeout: number): Promise<string> =>
  connect(target, { timeout }).then(() => '', String)

test('clients share one query for a name, keep its late answer, and name DNS in their errors', async () => {
  const queries: Parameters<LookupFunction>[2][] = []
  const lookup: LookupFunction = (_name, _options, answer) => void queries.push(answer)
  vi.spyOn(dns, 'lookup').mockImplementation(lookup as typeof dns.lookup)
  // No probe for a name below `localhost` leaves the process.
  const failures = await Promise.all([1, 2].map((port) => failureOf(`n3.localhost:${port}`, 2_500)))
  expect(queries).toHaveLength(1)
  for (const failure of failures) expect(failure).toContain('DNS did not answer in time for n3.localhost')

  queries[0]?.(null, [{ address: '127.0.0.1', family: 4 }])
  await expect
    .poll(() => failureOf('n3.localhost:1', 600), { timeout: 20_000 })
    .toContain('ECONNREFUSED 127.0.0.1:1; DNS did not answer')
  expect(queries).toHaveLength(2)
  queries[1]?.(new Error('the test has ended'), [])
})
