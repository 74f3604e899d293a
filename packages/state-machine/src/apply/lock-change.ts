// Reports the entries that become locks or cease to be, whatever the cause: a leader, a user's write, a restored backup or a move.
import { type LockAcquisitionInfo, decodeLockValue } from '@quorate/protocol'

/** A change of a key that is or may have been a lock. */
export interface LockChange {
  /** A copy. */
  readonly key: Uint8Array
  /** Null if the key is no lock now. */
  readonly lock: { readonly version: number; readonly claim: LockAcquisitionInfo } | null
}

/** Called only if the key's old or new entry is pinned, as every lock is. `value` is the new entry's tagged value, if that entry is pinned. */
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
