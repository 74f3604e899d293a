// How a restore writes entries: existing keys, failures, Ctrl-C, its rate and its memory.
import { setImmediate as turn } from 'node:timers/promises'
import { type CopiedEntry, encodeLockValue, QuorateError, tagStatePrefix } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { EntryRateLimiter } from '../../src/backup/rate-limiter.ts'
import { emptyRestoreCounts, restoreEntries, type RestoreDeps } from '../../src/backup/restore-entries.ts'
import { SavedGenerations } from '../../src/backup/saved-generations.ts'
import { restoredSelectionOf } from '../../src/backup/selection.ts'

/** Starts `restore --replace --prefix app:` of these entries, at a log clock of 1,000. */
function restore(entries: readonly CopiedEntry[], set: unknown, deps: Partial<RestoreDeps> = {}) {
  const work = {
    cache: { set },
    call: { timeout: 1_000, signal: new AbortController().signal },
    source: { items: () => [{ type: 'part' }, { type: 'entries', entries }] },
    checked: { parts: [true], generations: new SavedGenerations() },
    select: restoredSelectionOf({ prefix: ['app:'] }),
    replaces: true,
    clock: () => 1_000,
    rateLimiter: new EntryRateLimiter(0, () => 0),
    ...deps,
  }
  const counts = emptyRestoreCounts()
  return { counts, done: restoreEntries(work as unknown as RestoreDeps, counts) }
}

const many = (length: number, fields: Partial<CopiedEntry> = {}): CopiedEntry[] =>
  Array.from({ length }, (_, at) => ({
    key: Buffer.from(`app:${at}`),
    value: Uint8Array.of(0, 1),
    version: 1,
    expiresAt: 0,
    pinned: false,
    ...fields,
  }))

test('restore --replace overwrites a value, but does not overwrite a lock that is currently held', async () => {
  const claim = encodeLockValue({ id: 'ab'.repeat(16), ttl: 600_000, holder: '' })
  const entries = [
    { key: Buffer.from('app:leader'), value: Uint8Array.of(0, ...claim), pinned: true },
    { key: Buffer.from('app:name'), value: Uint8Array.of(0, 1), pinned: false },
  ].map((entry) => Object.assign(entry, { version: 1, expiresAt: 600_000 }))
  const overwritten: string[] = []
  const set = async (key: Buffer, _: unknown, { ifAbsent = false }) => {
    if (!ifAbsent) overwritten.push(String(key))
    return ifAbsent ? { applied: false, version: 1, value: claim } : { applied: true }
  }
  const { counts, done } = restore(entries, set)
  await done
  expect([overwritten, counts.written, counts.present]).toEqual([['app:name'], 1, 1])
})

test('a restore repeats a failed write once, unless the failure is permanent', async () => {
  const codes = ['TIMEOUT', 'DISK_FULL', 'NOT_ALLOWED', 'VALUE_INVALID'] as const
  const attempts = [0, 0, 0, 0]
  const { counts, done } = restore(many(4), async (key: Buffer) => {
    const at = Number(String(key).slice(4))
    attempts[at] = (attempts[at] ?? 0) + 1
    if (at === 0 && attempts[at] === 2) return { applied: true }
    throw new QuorateError(codes[at] ?? 'TIMEOUT', 'not-done', 'no')
  })
  await done
  expect(attempts).toEqual([2, 2, 1, 1])
  expect(counts).toMatchObject({
    written: 1,
    refused: { DISK_FULL: 1, NOT_ALLOWED: 1 },
    leftOut: { loads: 1 },
  })
})

test('a restore stops after 100 refused entries', async () => {
  const { counts, done } = restore(many(3_000), () =>
    Promise.reject(new QuorateError('DISK_FULL', 'not-done', 'no space')),
  )
  await expect(done).rejects.toThrow('100 entries were refused; last error: no space')
  expect(counts.entries).toBeLessThan(1_200)
})

test('after Ctrl-C, a restore starts no write, and counts the writes that were in flight', async () => {
  const interruption = new AbortController()
  let begun = 0
  const set = async () => {
    begun += 1
    if (begun === 1_500) interruption.abort()
    await turn()
    return { applied: true }
  }
  const { counts, done } = restore(many(3_000), set, {
    call: { timeout: 1_000, signal: interruption.signal },
  })
  await expect(done).rejects.toMatchObject({ code: 'ABORTED' })
  expect([begun, counts.written]).toEqual([1_500, 1_500])
})

test('the writes in flight hold at most 8 MiB, and no chunk of the file', async () => {
  const chunk = new Uint8Array(1_048_576)
  let [inFlight, most, views] = [0, 0, 0]
  const set = async (_: Buffer, value: Uint8Array) => {
    inFlight += 1
    most = Math.max(most, inFlight)
    if (value.buffer === chunk.buffer) views += 1
    await turn()
    inFlight -= 1
    return { applied: true }
  }
  await restore(many(40, { value: chunk.subarray(0, 524_288) }), set).done
  expect({ most, views }).toEqual({ most: 16, views: 0 })
})

test('expired entries do not count against the rate of a restore', async () => {
  const rateLimiter = new EntryRateLimiter(1_000_000, () => 0)
  const entries = [...many(50, { expiresAt: 1_000 }), ...many(3)]
  const { counts, done } = restore(entries, async () => ({ applied: true }), { rateLimiter })
  await done
  expect([counts.expired, counts.written, rateLimiter.consume([])]).toEqual([50, 3, 3])
})

test('a restore does not wait for the size of an entry that has expired', async () => {
  // At this rate, the entry would take longer than the test may.
  const rateLimiter = new EntryRateLimiter(1_000, () => 0)
  const entries = many(2, { expiresAt: 1_000, value: new Uint8Array(1_000_000) })
  const { counts, done } = restore(entries, async () => ({ applied: true }), { rateLimiter })
  await done
  expect(counts.expired).toBe(2)
})

test('a restore skips the tag state, whichever prefix is given', () => {
  const key = Buffer.from(`${tagStatePrefix('app:')}tag/news`)
  const entry = { key, value: Uint8Array.of(0, 1), pinned: false, expiresAt: 0 }
  for (const prefix of [[], [''], ['app:']]) expect(restoredSelectionOf({ prefix })(entry)).toBe('keys')
})
