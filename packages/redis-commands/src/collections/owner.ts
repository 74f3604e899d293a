// The owner record of a collection or a large value, and the size of its rows.
import { COLLECTION_ID_BYTES, decodeOwnerRecord, encodeOwnerRecord, ownerKey } from '@quorate/protocol'
import type { CollectionHost } from './host.ts'

/** A shard counts this much for an entry beside its key and value. */
const ENTRY_OVERHEAD_BYTES = 1 + 64

export const entryBytes = (key: Uint8Array, row: Buffer | null): number =>
  row === null ? 0 : key.length + row.length + ENTRY_OVERHEAD_BYTES

/**
 * Returns true if the owner record names the key. Pages have no access rights of their own, so a head that was copied to another key could
 * otherwise reach the original's pages.
 */
export function isOwner(host: CollectionHost, key: Buffer, id: Uint8Array): boolean {
  const record = host.readInternal(ownerKey(host.slot, id))
  const owner = record === null ? null : decodeOwnerRecord(record)
  return owner !== null && !owner.isDead && key.equals(owner.key)
}

export const ownerRecordOf = (key: Buffer): Uint8Array =>
  encodeOwnerRecord({ key, isDead: false, keepUntil: 0 })

export function unusedId(host: CollectionHost): Uint8Array {
  const id = Buffer.allocUnsafe(COLLECTION_ID_BYTES)
  do for (let at = 0; at < id.length; at += 4) id.writeUInt32LE(host.randomBelow(2 ** 32), at)
  while (!host.isUnused(ownerKey(host.slot, id)))
  return id
}
