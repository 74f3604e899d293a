// Redis's setting `notify-keyspace-events`, as bits.

/** The letters in the order in which Redis prints them. A letter's place is its bit. */
const LETTERS = 'g$lshzxetdnKEm'
const bitOf = (letter: string): number => 1 << LETTERS.indexOf(letter)
/** The letter `A`: all letters before `n`. */
const ALL = bitOf('n') - 1

export const KEYSPACE_EVENTS_MAX: number = 2 ** LETTERS.length - 1

/** The bits that have an effect here. The other letters are accepted, and stand for events that never occur. */
export const keyspaceEvents: Readonly<
  Record<'keyspace' | 'keyevent' | 'generic' | 'string' | 'expired' | 'evicted' | 'new', number>
> = {
  keyspace: bitOf('K'),
  keyevent: bitOf('E'),
  generic: bitOf('g'),
  string: bitOf('$'),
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
