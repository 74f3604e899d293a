// Shows the checker of the run `production` real violations, and harmless lookalikes.
import { expect, test } from 'vitest'
import { type Exchange, HUNG_ROW, ROWS } from '../../../src/real/named-runs/production/traffic.ts'
import { violationsOf } from '../../../src/real/named-runs/production/verdict.ts'

const [HUNG_AT, DATABASE_DOWN_AT] = [20_000, 50_000]

function read(startedAt: number, changes: Partial<Exchange> = {}): Exchange {
  return {
    kind: 'read',
    port: 1,
    row: 1,
    startedAt,
    endedAt: startedAt + 10,
    status: 200,
    price: 0,
    ...changes,
  }
}

/** Judges a read after two updates through port 1: row 1 got the status 204, and row 2 got 202. */
function judge(exchange: Exchange, { queries = 0 } = {}): string {
  const updates = [204, 202].map((status, at) => read(100, { kind: 'update', row: at + 1, status, price: 5 }))
  return violationsOf({
    phases: [{ name: 'all', startedAt: 0, endedAt: 60_000, queries, stallMs: 0, isCached: true }],
    exchanges: [...updates, exchange],
    timeoutMs: 3_000,
    hungAt: HUNG_AT,
    databaseDownAt: DATABASE_DOWN_AT,
  }).join()
}

test.each([
  ['an error', read(0, { status: 500 }), 'failed'],
  ['no answer', read(0, { status: 0 }), 'failed'],
  ['a 404 for a row that exists', read(0, { status: 404 }), 'failed'],
  ['an error for another row while a query hangs', read(HUNG_AT, { status: 500 }), 'failed'],
  ['an error long after the query hung', read(HUNG_AT + 5_000, { row: HUNG_ROW, status: 500 }), 'failed'],
  ['an old row in another process after a 204', read(200, { port: 2 }), 'missed'],
  ['an old row in the same process after a 202', read(200, { row: 2 }), 'missed'],
  ['an old row while the database is down', read(DATABASE_DOWN_AT), 'missed'],
])('%s is a violation', (_, exchange, word) => {
  expect(judge(exchange)).toContain(`1 reads ${word}`)
})

test.each([
  ['a 404 for a missing row', read(0, { row: ROWS + 1, status: 404, price: null })],
  ['an error for a caller of the hung load', read(HUNG_AT + 2_000, { row: HUNG_ROW, status: 500 })],
  ['an error while the database is down', read(DATABASE_DOWN_AT, { status: 500, price: null })],
  ['an old row during its update', read(105)],
  ['an old row in another process after a 202', read(200, { row: 2, port: 2 })],
])('%s is no violation', (_, exchange) => {
  expect(judge(exchange)).toBe('')
})

test('a service that queries its database for every read fails a healthy phase', () => {
  expect(judge(read(0), { queries: 1 })).toContain('made 1 queries')
})
