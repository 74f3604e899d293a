// The decisions of the garbage collector. Each runs as a program, so it is atomic with the programs of clients.
import type { ProgramHost } from '@quorate/redis-commands'
import {
  compareBytes,
  decodeCollectionHeader,
  decodeOwnerRecord,
  type Effect,
  encodeOwnerRecord,
  ownerKey,
  slotOf,
} from '@quorate/protocol'
import { quotaIdOf } from '../database-quotas.ts'
import type { ReplyTable } from './large/reply-table.ts'
import { entryBytes } from './program-growth.ts'

export type CollectorHost = Pick<ProgramHost, 'now' | 'slot' | 'read'>

export interface CollectorStep<Finding> {
  readonly effects: readonly Effect[]
  readonly finding: Finding
  /** The size of the rows that the step deletes. */
  readonly bytes?: number
}

/** `keep` means that there is nothing to collect. A number is the time in ms for which the pages are still protected. */
export type Verdict = 'keep' | 'dead' | number

/** How long the rows of a possible reply are left alone while the leader measures its replies. */
const SEARCH_WAIT_MS = 100

/** Marks the collection as dead if its key holds no head with its id. A restore can add no page or head after that. */
export function markIfDead(
  host: CollectorHost,
  id: Uint8Array,
  replies: Pick<ReplyTable, 'isComplete' | 'isDropped'>,
): CollectorStep<Verdict> {
  const key = ownerKey(host.slot, id)
  const entry = host.read(key)
  const owner = entry?.value.type === 'bytes' ? decodeOwnerRecord(entry.value.bytes) : null
  if (entry === null || owner === null) return { effects: [], finding: 'keep' }
  if (owner.keepUntil > 0 && !replies.isComplete(quotaIdOf(host.slot)))
    return { effects: [], finding: SEARCH_WAIT_MS }
  if (owner.isDead) return { effects: [], finding: 'dead' }
  const head = slotOf(owner.key) === host.slot ? host.read(owner.key)?.value : undefined
  const header = head?.type === 'bytes' ? decodeCollectionHeader(head.bytes) : null
  if (header !== null && compareBytes(header.id, id) === 0) return { effects: [], finding: 'keep' }
  if (owner.keepUntil > host.now && !replies.isDropped(host.slot, id))
    return { effects: [], finding: owner.keepUntil - host.now }
  const value = { type: 'bytes', bytes: encodeOwnerRecord({ ...owner, isDead: true }) } as const
  return {
    effects: [{ op: 'put', key, value, expiresAt: 0, pinned: entry.pinned, entryClass: undefined }],
    finding: 'dead',
  }
}

/** A step ends once it has deleted this much (2 MiB), because every replica has to read the rows that it deletes. */
export const STEP_BYTES = 2_097_152

export interface Freed {
  readonly rows: number
  readonly bytes: number
}

/** Deletes the first of these rows of a dead collection, and at least one. */
export function deleteRows(host: CollectorHost, keys: readonly Uint8Array[]): CollectorStep<Freed> {
  const effects: Effect[] = []
  let bytes = 0
  for (const key of keys) {
    if (bytes >= STEP_BYTES) break
    bytes += entryBytes(key, host.read(key))
    effects.push({ op: 'delete', key })
  }
  return { effects, finding: { rows: effects.length, bytes }, bytes }
}
