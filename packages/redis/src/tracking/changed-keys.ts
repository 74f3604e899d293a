// The keys that have changed since a large command began, whose own keys enter the tracking table only after its reply.
import { KeySet } from '@quorate/protocol'

/** Beyond 8 MiB, every key counts as changed. */
const BYTES_MAX = 8_388_608
/** The memory of a key beside its bytes. */
const KEY_BYTES = 60

export class ChangedKeys {
  /** Null once any key may have changed. */
  #keys: KeySet<string> | null = new KeySet()
  #bytes = 0

  add(key: string): void {
    if (this.#keys === null || this.#keys.has(key)) return
    this.#keys.add(key)
    this.#bytes += KEY_BYTES + key.length
    if (this.#bytes > BYTES_MAX) this.addAll()
  }

  addAll(): void {
    this.#keys = null
  }

  has(key: string): boolean {
    return this.#keys?.has(key) ?? true
  }
}
