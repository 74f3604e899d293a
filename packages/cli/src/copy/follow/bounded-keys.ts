// A map by the names of keys whose memory has a bound. Whoever finds that it has overflowed must look at all keys instead.
import { KeyMap } from '@quorate/protocol'

/** 64 MiB, which holds about half a million ordinary names. */
const BYTES_MAX = 67_108_864
/** The memory of an entry besides its name. */
const ENTRY_BYTES = 96

export class BoundedKeys<Value> {
  /** True if a key was left out since the last `clear`. */
  hasOverflowed = false
  readonly #entries = new KeyMap<string, Value>()
  readonly #bytesMax: number
  /** Invariant: the size of `#entries`, and at most `#bytesMax`. */
  #bytes = 0

  constructor(bytesMax: number = BYTES_MAX) {
    this.#bytesMax = bytesMax
  }

  get entries(): ReadonlyMap<string, Value> {
    return this.#entries
  }

  /** A key that is there already keeps its value. */
  add(key: string, value: Value): void {
    if (this.#entries.has(key)) return
    if (this.#bytes + key.length + ENTRY_BYTES > this.#bytesMax) this.hasOverflowed = true
    else {
      this.#bytes += key.length + ENTRY_BYTES
      this.#entries.set(key, value)
    }
  }

  delete(key: string): void {
    if (this.#entries.delete(key)) this.#bytes -= key.length + ENTRY_BYTES
  }

  clear(): void {
    this.#entries.clear()
    this.#bytes = 0
    this.hasOverflowed = false
  }
}
