// Keys of over 1 KiB and entry classes raise the format of a backup.
import { type CopiedEntry, encodeOwnerRecord, ownerKey } from '@quorate/protocol'
import { expect, test } from 'vitest'
import { BackupWriter } from '../../src/backup/backup-writer.ts'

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
