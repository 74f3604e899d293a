// Counts how often clients read and write each key during a hot key sample.
import { FrequentItems } from './frequent-items.ts'
import { nameOf, prefixesOf } from './key-name.ts'

export class KeyCounts {
  readonly keys: FrequentItems = new FrequentItems()
  readonly prefixes: FrequentItems = new FrequentItems()

  add(key: Uint8Array): void {
    const name = nameOf(key)
    this.keys.add(name)
    for (const prefix of prefixesOf(name)) this.prefixes.add(prefix)
  }
}
