// Passes the keys of requests to the samples that are running.
import { CommandCursor, isCommandSection } from '@quorate/protocol'
import type { AccessKind } from '@quorate/state-machine'
import type { KeyCounts } from './key-counts.ts'
import type { SlotCounts } from './slot-counts.ts'

const cursor = new CommandCursor()

export class RunningSamples {
  byKey: readonly KeyCounts[] = []
  bySlot: SlotCounts | null = null

  read(keys: readonly Uint8Array[]): void {
    const weight = this.bySlot?.nextWeight() ?? 0
    if (weight > 0 || this.byKey.length > 0) for (const key of keys) this.#add(key, weight)
  }

  /** `section` must already have been validated. */
  changed(section: Uint8Array): void {
    const weight = this.bySlot?.nextWeight() ?? 0
    if ((weight === 0 && this.byKey.length === 0) || !isCommandSection(section, 0)) return
    cursor.attach(section)
    cursor.begin(0)
    while (cursor.next()) {
      const { changes, keyAt, keyLength } = cursor
      if (changes === null) this.#addWrite(section.subarray(keyAt, keyAt + keyLength), weight)
      else for (const { key } of changes) this.#addWrite(key, weight)
    }
    cursor.attach()
  }

  /** Counts an operation that no request to a leader has named. */
  add(key: Uint8Array): void {
    this.#add(key, 0)
  }

  readonly accessed = (key: Uint8Array, access: AccessKind): void => {
    for (const counts of this.byKey) counts.accessed(key, access)
  }

  #addWrite(key: Uint8Array, slotWeight: number): void {
    this.#add(key, slotWeight)
    this.accessed(key, 'write')
  }

  #add(key: Uint8Array, slotWeight: number): void {
    for (const counts of this.byKey) counts.add(key)
    if (slotWeight > 0) this.bySlot?.add(key, slotWeight)
  }
}
