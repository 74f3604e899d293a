import { expect, test } from 'vitest'
import type { EntryPage } from '../src/index.ts'
import { fillPage, REQUESTS_MAX } from '../src/search.ts'

/** A server that finds one key per request, counting down to `k1`. */
const fetchPage = async (cursor: string): Promise<EntryPage> => ({
  rows: [
    { id: '', name: `k${cursor}`, isBinary: false, database: 0, type: 'string', bytes: 1, leftMs: null },
  ],
  next: cursor === '1' ? null : String(Number(cursor) - 1),
  scanned: 1,
  progress: null,
})

test('the search joins short answers into one sorted page', async () => {
  const { rows, next } = await fillPage(fetchPage, '3', () => true)
  expect([rows.map(({ name }) => name), next]).toEqual([['k1', 'k2', 'k3'], null])
})

test('a search stops at its request limit, or when the user has navigated away', async () => {
  expect((await fillPage(fetchPage, '99', () => true)).scanned).toBe(REQUESTS_MAX)
  expect((await fillPage(fetchPage, '99', () => false)).scanned).toBe(1)
})
