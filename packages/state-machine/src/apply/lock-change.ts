// Reports entries that become locks or stop being locks, whether through a leader's decision, a user's write, a restore or a slot move.
import { type LockAcquisitionInfo, decodeLockValue } from '@quorate/protocol'

/** A change to a key that is now a lock, or may have been a lock before. */
export interface LockChange {
  /** A copy of the key. */
  readonly key: Uint8Array
  /** Null if the key is not a lock after the change. */
  readonly lock: { readonly version: number; readonly claim: LockAcquisitionInfo } | null
}

/**
 * Called only if the key's old or new entry is pinned, because locks are always pinned. `value` is the new entry's tagged value if that
 * entry is pinned, and null otherwise.
 */
export function reportLock(
  changes: LockChange[],
  key: Uint8Array,
  wasPinned: boolean,
  value: Uint8Array | null,
  version: number,
): void {
  const claim = value === null ? null : decodeLockValue(value.subarray(1))
  if (claim !== null || wasPinned)
    changes.push({ key: new Uint8Array(key), lock: claim && { version, claim } })
}
