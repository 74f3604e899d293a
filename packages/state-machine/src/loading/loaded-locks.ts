// Collects the locks that the loader passes. A replica that starts from a checkpoint or a snapshot has not seen them applied, and a dead
// holder's lock would never expire unless a client requested it.
import { type LockChange, reportLock } from '../apply/lock-change.ts'
import type { EntryFields } from '../entries/entry.ts'
import type { LoadListener } from './shard-loader.ts'

export class LoadedLocks implements LoadListener {
  readonly #found: LockChange[] = []

  loaded(key: Uint8Array, _hash: number, _slot: number, { pinned, value, version }: EntryFields): void {
    if (pinned) reportLock(this.#found, key, false, value, version)
  }

  finished(): void {}

  /** Returns the keys of the locks that were found since the last call. */
  take(): Uint8Array[] {
    return this.#found.splice(0).map(({ key }) => key)
  }
}
