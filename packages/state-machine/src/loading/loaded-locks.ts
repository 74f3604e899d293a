// Collects the locks that the loader passes. A replica that starts from a checkpoint or a snapshot has not seen them applied, and a dead
// holder's lock would never expire unless a client requested it.
import { decodeLockValue } from '@quorate/protocol'
import type { EntryFields } from '../entries/entry.ts'
import type { LoadListener } from './shard-loader.ts'

export class LoadedLocks implements LoadListener {
  readonly #keys: Uint8Array[] = []

  loaded(key: Uint8Array, _hash: number, _slot: number, { pinned, value }: EntryFields): void {
    if (pinned && decodeLockValue(value.subarray(1)) !== null) this.#keys.push(new Uint8Array(key))
  }

  finished(): void {}

  /** Returns the keys of the locks that were found since the last call. */
  take(): Uint8Array[] {
    return this.#keys.splice(0)
  }
}
