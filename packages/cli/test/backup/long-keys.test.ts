// Keys of over 1 KiB in a backup: the file's format, and the level that its restore needs.
import { type CopiedEntry, encodeOwnerRecord, ownerKey, QuorateError } from '@quorate/protocol'
import { expect, test, vi } from 'vitest'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { KeyvWriter } from '../../src/backup/keyv-writer.ts'
import { checkBackup } from '../../src/backup/restore-entries.ts'
import { enableLongKeys } from '../../src/backup/restore-target.ts'
import { selectionOf } from '../../src/backup/selection.ts'

const entry = (key: Uint8Array, value: Uint8Array = Buffer.of(1)): CopiedEntry => ({
  key,
  value: Buffer.concat([Buffer.of(0), value]),
  version: 1,
  expiresAt: 0,
  pinned: false,
})
const [short, long] = [Buffer.alloc(1_024, 'k'), Buffer.alloc(1_025, 'l')]
const ownerOf = (key: Uint8Array): CopiedEntry =>
  entry(ownerKey(0, Buffer.alloc(8)), encodeOwnerRecord({ key, isDead: false, keepUntil: 0 }))
const tooOld = new QuorateError('MIXED_VERSIONS', 'not-done', 'too old')

/** Returns the format that the writer announces before each entry, or 0. */
function announced(...entries: CopiedEntry[]): number[] {
  const writer = new BackupWriter()
  return entries.map((one) =>
    Number(/^[^]{5}\{"format":(\d)/.exec(writer.entries([one]).toString('latin1'))?.[1] ?? 0),
  )
}

test('a backup announces format 3 once, before the first long key or the owner record that names one', () => {
  expect(announced(entry(short), entry(long), entry(long), ownerOf(short))).toEqual([0, 3, 0, 0])
  expect(announced(ownerOf(short), entry(short), ownerOf(long), entry(long))).toEqual([2, 0, 3, 0])
})

test('a backup announces format 4 once, before the first entry with a class', () => {
  const kept: CopiedEntry = { ...entry(short), entryClass: 'kept' }
  expect(announced(entry(short), kept, entry(long), kept)).toEqual([0, 4, 0, 0])
})

async function needsLongKeys(except: string[]): Promise<boolean> {
  const items = () => [
    { type: 'header', header: {} },
    { type: 'part', part: { lastVersion: 0, clock: 0 } },
    { type: 'entries', entries: [entry(short), entry(long)] },
    { type: 'partEnd' },
  ]
  return (await checkBackup({ items }, selectionOf({ except }))).content.hasLongKeys
}

test('a restore asks for the level of long keys only if it has selected one, and ends at a refusal', async () => {
  expect([await needsLongKeys([]), await needsLongKeys(['l'])]).toEqual([true, false])
  await expect(enableLongKeys({ set: () => Promise.reject(tooOld) }, {})).rejects.toThrow(
    'nothing was restored',
  )
})

test('a Keyv entry with a short key causes no write of a long generation key', async () => {
  const set = vi.fn<() => Promise<object>>(async () => ({ version: 0 }))
  const role = { type: 'orphan', generations: [String(long), 'keyv/generation/'], value: { generation: 1 } }
  expect(await new KeyvWriter({ set }, false).write({ key: short }, role, {})).toBe('cleared')
  expect(set).toHaveBeenCalledTimes(1)
})
