// Lets a client write long values, of which the history has only the short names.
import type { Outcome, WorkloadClient } from './worker.ts'

const END = '|'
/** Made once: the clients share the machine with the store, which has to be the one that is busy. */
const FILLING = '.'.repeat(1_000_000)

/**
 * `lengthOf` tells how long the value of a name is; 0: the name itself is the value. A value that comes back otherwise than it was written
 * gets a name that nobody gave.
 */
export function withLongValues(client: WorkloadClient, lengthOf: (name: string) => number): WorkloadClient {
  const written = (name: string): string => {
    const length = lengthOf(name)
    const filling = FILLING.slice(0, length - 2 * (name.length + END.length))
    // The name stands at both ends, so that halves of two values are found.
    return length === 0 ? name : `${name}${END}${filling}${END}${name}`
  }
  const named = (value: string): string => {
    const [name = ''] = value.split(END, 1)
    return written(name) === value ? name : `damaged: ${value.length} characters of ${name}`
  }
  const short = (outcome: Outcome): Outcome => {
    const { seen } = outcome
    return typeof seen?.value === 'string'
      ? { ...outcome, seen: { ...seen, value: named(seen.value) } }
      : outcome
  }
  return {
    execute: async (planned) => {
      const { argument } = planned
      const long = typeof argument === 'string' ? written(argument) : argument
      return short(await client.execute({ ...planned, argument: long }))
    },
    close: () => client.close(),
  }
}
