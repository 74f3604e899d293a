// Combines a function's writes of one key, and turns the result into a change of `transact`.
import type { Condition, TransactionChange, Value } from '@quorate/protocol'
import { deadlineAfter, keptIfSmall } from '@quorate/protocol'
import type { StoredEntry } from './stored-entry.ts'

export type BufferedWrite =
  | BufferedSet
  | { readonly op: 'del' }
  | { readonly op: 'touch'; readonly ttl: number }

interface BufferedSet {
  readonly op: 'set'
  readonly value: Value
  /** 0 if neither the call nor its keyspace has one. */
  readonly ttl: number
  readonly evict: boolean | undefined
  /** True after a `del`. Nothing of the stored entry is then kept. */
  readonly isNew: boolean
  /** The ttl of an earlier `touch`, which applies only if the key had an entry; 0 if there was none. Invariant: 0 unless `ttl` is 0. */
  readonly touchedTtl: number
}

export const bufferedSet = (value: Value, ttl: number, evict: boolean | undefined): BufferedWrite => ({
  op: 'set',
  value,
  ttl,
  evict,
  isNew: false,
  touchedTtl: 0,
})

/** Returns the one write that has the effect of both. */
export function combined(first: BufferedWrite | null, next: BufferedWrite): BufferedWrite {
  if (first === null || next.op === 'del') return next
  if (next.op === 'touch') {
    if (first.op === 'set') return { ...first, ttl: next.ttl, touchedTtl: 0 }
    return first.op === 'del' ? first : next
  }
  if (first.op === 'del') return { ...next, isNew: true }
  const earlier = first.op === 'set' ? first : { ...next, touchedTtl: first.ttl }
  const ttl = next.ttl || earlier.ttl
  const evict = next.evict ?? earlier.evict
  return { ...next, ttl, evict, isNew: earlier.isNew, touchedTtl: ttl === 0 ? earlier.touchedTtl : 0 }
}

/** Whether the change depends on what the key holds, so that the commit needs a read of it. */
export const needsRead = (write: BufferedWrite | null): boolean =>
  write?.op === 'set' && write.touchedTtl !== 0

/** Returns the key's value and deadline as they would be after the write, at the time of the read. */
export function afterWrite(stored: StoredEntry, write: BufferedWrite | null): StoredEntry {
  if (write === null || (write.op === 'touch' && stored.value === null)) return stored
  if (write.op === 'del') return { ...stored, value: null }
  if (write.op === 'touch') return { ...stored, expiresAt: deadlineAfter(stored.t, write.ttl) }
  const ttl = ttlOfSet(write, stored)
  const expiresAt = ttl === 0 ? (write.isNew ? 0 : stored.expiresAt) : deadlineAfter(stored.t, ttl)
  return { ...stored, version: stored.value === null ? 0 : stored.version, value: write.value, expiresAt }
}

const ttlOfSet = ({ ttl, touchedTtl }: BufferedSet, stored: StoredEntry | null): number =>
  ttl || (stored?.value === null ? 0 : touchedTtl)

/** Returns the change for a key that was read, written or both. */
export function changeOf(
  key: Uint8Array,
  stored: StoredEntry | null,
  write: BufferedWrite | null,
): TransactionChange {
  const condition = conditionFor(stored)
  const isMissing = stored?.value === null
  const hasWindow = stored?.hasWindow === true || undefined
  // A key that was not read may hold a placeholder.
  const asRead = stored === null || hasWindow
  if (write === null || (write.op === 'touch' && isMissing))
    return { op: 'check', key, condition, asRead: hasWindow }
  if (write.op === 'del') return { op: 'del', key, condition, asRead: hasWindow }
  if (write.op === 'touch') return { op: 'touch', key, condition, asRead, ttl: write.ttl }
  const ttl = ttlOfSet(write, stored)
  const keeps = isMissing || write.isNew ? undefined : keptSettings(ttl, write.evict)
  const evict = write.evict === false ? false : undefined
  const { value } = write
  return {
    op: 'set',
    key,
    condition,
    asRead: keeps === undefined ? hasWindow : asRead,
    value,
    ttl,
    evict,
    entryClass: keptIfSmall(value),
    keeps,
  }
}

function keptSettings(ttl: number, evict: boolean | undefined): true | 'deadline' | 'pin' | undefined {
  if (evict === undefined) return ttl === 0 || 'pin'
  return ttl === 0 ? 'deadline' : undefined
}

function conditionFor(stored: StoredEntry | null): Condition {
  if (stored === null) return { type: 'always' }
  return stored.version === 0 ? { type: 'ifAbsent' } : { type: 'ifVersion', version: stored.version }
}
