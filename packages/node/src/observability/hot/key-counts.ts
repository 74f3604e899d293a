// Counts how often clients read and write each key during a hot key sample.
import { CommandCursor, isCommandSection } from '@quorate/protocol'
import { FrequentItems } from './frequent-items.ts'
import { nameOf, prefixesOf } from './key-name.ts'

const cursor = new CommandCursor()

export class KeyCounts {
  readonly keys: FrequentItems = new FrequentItems()
  readonly prefixes: FrequentItems = new FrequentItems()

  read(keys: readonly Uint8Array[]): void {
    for (const key of keys) this.#add(key)
  }

  /** `section` must already have been validated. */
  changed(section: Uint8Array): void {
    if (!isCommandSection(section, 0)) return
    cursor.attach(section)
    cursor.begin(0)
    while (cursor.next()) {
      const { changes, keyAt, keyLength } = cursor
      if (changes === null) this.#add(section.subarray(keyAt, keyAt + keyLength))
      else for (const { key } of changes) this.#add(key)
    }
    cursor.attach()
  }

  #add(key: Uint8Array): void {
    const name = nameOf(key)
    this.keys.add(name)
    for (const prefix of prefixesOf(name)) this.prefixes.add(prefix)
  }
}
