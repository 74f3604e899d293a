// Accounts for the rows that collections leave in a host.
import {
  collectionIdOf,
  decodeCollectionHeader,
  decodeOwnerRecord,
  isCollectionKey,
  isOwnerKey,
  ownerKey,
  type ProgramEntry,
} from '@quorate/protocol'
import { expect } from 'vitest'
import { bytes, type MemoryHost } from '../memory-host.ts'

const valueOf = ({ value }: ProgramEntry): Buffer => Buffer.from(value.type === 'bytes' ? value.bytes : [])
export const rowsOf = (host: MemoryHost) =>
  [...host.entries].map(([name, entry]) => ({ name, key: bytes(name), value: valueOf(entry) }))

/** Fails unless each head counts its pages exactly, and each page has an owner record. Returns the pages that no head uses. */
export function checkRows(host: MemoryHost): number {
  const rows = rowsOf(host)
  let pages = rows.filter(({ key }) => isCollectionKey(key) && !isOwnerKey(key))
  for (const owner of rows.filter(({ key }) => isOwnerKey(key))) {
    const id = Buffer.from(collectionIdOf(owner.key))
    expect(pages.some(({ key }) => id.equals(collectionIdOf(key)))).toBe(true)
  }
  expect(pages.filter(({ key }) => host.read(ownerKey(host.slot, collectionIdOf(key))) === null)).toEqual([])
  for (const head of rows) {
    const header = decodeCollectionHeader(head.value)
    if (header === null || header.pageBytes === 0) continue
    const own = pages.filter(({ key }) => Buffer.compare(collectionIdOf(key), header.id) === 0)
    expect(own.reduce((sum, { key, value }) => sum + key.length + value.length + 1 + 64, 0)).toBe(
      header.pageBytes,
    )
    const owner = host.read(ownerKey(host.slot, header.id))
    expect(owner && decodeOwnerRecord(valueOf(owner))?.key).toEqual(head.key)
    pages = pages.filter((page) => !own.includes(page))
  }
  return pages.length
}
