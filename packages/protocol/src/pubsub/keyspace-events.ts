// Represents the Redis setting `notify-keyspace-events` as a bit mask.
import type { CollectionType } from '../values/collection.ts'

/** The flag letters, in the order in which Redis prints them. A letter's index is its bit number. */
const LETTERS = 'g$lshzxetdnKEm'
const bitOf = (letter: string): number => 1 << LETTERS.indexOf(letter)
/** The mask for `A`, which is shorthand for all letters before `n`. */
const ALL = bitOf('n') - 1

export const KEYSPACE_EVENTS_MAX: number = 2 ** LETTERS.length - 1

export type KeyspaceEventClass = 'generic' | 'string' | CollectionType | 'expired' | 'evicted' | 'new'

/** The flags that Quorate implements. `d` and `m` are accepted, but their events never occur. */
export const keyspaceEvents: Readonly<Record<'keyspace' | 'keyevent' | KeyspaceEventClass, number>> = {
  keyspace: bitOf('K'),
  keyevent: bitOf('E'),
  generic: bitOf('g'),
  string: bitOf('$'),
  list: bitOf('l'),
  set: bitOf('s'),
  hash: bitOf('h'),
  zset: bitOf('z'),
  stream: bitOf('t'),
  expired: bitOf('x'),
  evicted: bitOf('e'),
  new: bitOf('n'),
}

/** Returns null if the text has a letter that Redis does not know. */
export function parseKeyspaceEvents(text: string): number | null {
  let events = 0
  for (const letter of text) {
    if (letter !== 'A' && !LETTERS.includes(letter)) return null
    events |= letter === 'A' ? ALL : bitOf(letter)
  }
  return events
}

export function formatKeyspaceEvents(events: number): string {
  const letters = LETTERS.replaceAll(/./g, (letter) => ((events & bitOf(letter)) === 0 ? '' : letter))
  return (events & ALL) === ALL ? `A${letters.slice(LETTERS.indexOf('n'))}` : letters
}
