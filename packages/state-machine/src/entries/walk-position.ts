// How far a walk over a shard's entries has come, in (slot, key) order.
import { compareBytes, limits, slotAt } from '@quorate/protocol'

const noKey = new Uint8Array(0)

export class WalkPosition {
  /** All lower slots have been walked. */
  slot = 0
  /** The last key that was walked in `slot`, or empty. */
  after: Uint8Array = noKey

  static atEnd(): WalkPosition {
    const position = new WalkPosition()
    position.moveTo(limits.slots)
    return position
  }

  get isAtEnd(): boolean {
    return this.slot === limits.slots
  }

  /** The smallest key in `slot` that has not been walked. */
  get nextKey(): Uint8Array {
    if (this.after.length === 0) return noKey
    const next = new Uint8Array(this.after.length + 1)
    next.set(this.after)
    return next
  }

  moveTo(slot: number, after: Uint8Array = noKey): void {
    this.slot = slot
    this.after = Uint8Array.from(after)
  }

  /** Returns true if the walk has passed the key bytes[at..at + length). */
  hasPassed(bytes: Uint8Array, at: number, length: number): boolean {
    if (this.isAtEnd) return true
    const slot = slotAt(bytes, at, length)
    if (slot !== this.slot) return slot < this.slot
    return compareBytes(bytes.subarray(at, at + length), this.after) <= 0
  }
}
