// Passes the keys of requests to the samples that are running.
import { CommandCursor, isCommandSection } from '@quorate/protocol'
import type { KeyCounts } from './key-counts.ts'
import type { SlotCounts } from './slot-counts.ts'

const cursor = new CommandCursor()

export class RunningSamples {
  byKey: KeyCounts | null = null
  bySlot: SlotCounts | null = null

  read(keys: readonly Uint8Array[]): void {
    const weight = this.bySlot?.nextWeight() ?? 0
    if (weight > 0 || this.byKey !== null) for (const key of keys) this.#add(key, weight)
  }

  /** `section` must already have been validated. */
  changed(section: Uint8Array): void {
    const weight = this.bySlot?.nextWeight() ?? 0
    if ((weight === 0 && this.byKey === null) || !isCommandSection(section, 0)) return
    cursor.attach(section)
    cursor.begin(0)
    while (cursor.next()) {
      const { changes, keyAt, keyLength } = cursor
      if (changes === null) this.#add(section.subarray(keyAt, keyAt + keyLength), weight)
      else for (const { key } of changes) this.#add(key, weight)
    }
    cursor.attach()
  }

  #add(key: Uint8Array, slotWeight: number): void {
    this.byKey?.add(key)
    if (slotWeight > 0) this.bySlot?.add(key, slotWeight)
  }
}
