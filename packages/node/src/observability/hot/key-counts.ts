// Counts how often clients read and write each key during a hot key sample.
import { keyName } from '@quorate/state-machine'
import { FrequentItems } from './frequent-items.ts'
import { prefixesOf } from './key-name.ts'

export class KeyCounts {
  readonly keys: FrequentItems = new FrequentItems()
  readonly prefixes: FrequentItems = new FrequentItems()

  add(key: Uint8Array): void {
    const name = keyName(key)
    this.keys.add(name)
    for (const prefix of prefixesOf(name)) this.prefixes.add(prefix)
  }
}
