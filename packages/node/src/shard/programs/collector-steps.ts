// The decisions of the garbage collector. Each runs as a program, so it is atomic with the programs of clients.
import type { ProgramHost } from '@quorate/commands'
import {
  decodeCollectionHeader,
  decodeOwnerRecord,
  type Effect,
  encodeOwnerRecord,
  ownerKey,
  slotOf,
  valueLength,
} from '@quorate/protocol'
import { ENTRY_OVERHEAD_BYTES } from '@quorate/state-machine'

export type CollectorHost = Pick<ProgramHost, 'now' | 'slot' | 'read'>

export interface CollectorStep<Finding> {
  readonly effects: readonly Effect[]
  readonly finding: Finding
}

/** `keep` means that there is nothing to collect. A number is the time in ms for which a restore still protects the pages. */
export type Verdict = 'keep' | 'dead' | number

/** Marks the collection as dead if its key holds no head with its id. A restore can add no page or head after that. */
export function markIfDead(host: CollectorHost, id: Uint8Array): CollectorStep<Verdict> {
  const key = ownerKey(host.slot, id)
  const entry = host.read(key)
  const owner = entry?.value.type === 'bytes' ? decodeOwnerRecord(entry.value.bytes) : null
  if (entry === null || owner === null) return { effects: [], finding: 'keep' }
  if (owner.isDead) return { effects: [], finding: 'dead' }
  const head = slotOf(owner.key) === host.slot ? host.read(owner.key)?.value : undefined
  const header = head?.type === 'bytes' ? decodeCollectionHeader(head.bytes) : null
  if (header !== null && Buffer.compare(header.id, id) === 0) return { effects: [], finding: 'keep' }
  if (owner.keepUntil > host.now) return { effects: [], finding: owner.keepUntil - host.now }
  const value = { type: 'bytes', bytes: encodeOwnerRecord({ ...owner, isDead: true }) } as const
  return { effects: [{ op: 'put', key, value, expiresAt: 0, pinned: entry.pinned }], finding: 'dead' }
}

/** Deletes rows of a dead collection, and finds how many bytes that frees. */
export function deleteRows(host: CollectorHost, keys: readonly Uint8Array[]): CollectorStep<number> {
  let bytes = 0
  for (const key of keys) {
    const entry = host.read(key)
    if (entry !== null) bytes += key.length + valueLength(entry.value) + ENTRY_OVERHEAD_BYTES
  }
  return { effects: keys.map((key) => ({ op: 'delete', key })), finding: bytes }
}
