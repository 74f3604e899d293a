// Lets clients write long values, of which the history has only the short names.
import { crc16 } from '@quorate/protocol'
import type { Outcome, WorkloadClient } from './worker.ts'

const SEPARATOR = '|'
/** Made once: the clients share the machine with the store, which has to be the one that is busy. */
const PADDING = '.'.repeat(1_000_000)
const LONG_ONE_IN = 12

export class LongValues {
  readonly #lengthOf: (name: string) => number

  /** `lengthOf` tells how long the value of a name is; 0: the name itself is the value. */
  constructor(lengthOf: (name: string) => number) {
    this.#lengthOf = lengthOf
  }

  /** Makes one value in twelve this long. The name alone decides, so that a read knows what it has to find. */
  static amongShortOnes(length: number): LongValues {
    return new LongValues((name) => (crc16(Buffer.from(name)) % LONG_ONE_IN === 0 ? length : 0))
  }

  /** Returns a client that takes names and shows names, while the store has the values. */
  wrap(client: WorkloadClient): WorkloadClient {
    return {
      ...client,
      execute: async (planned) => {
        const { argument } = planned
        const long = typeof argument === 'string' ? this.#valueOf(argument) : argument
        return this.shortened(await client.execute({ ...planned, argument: long }))
      },
      close: () => client.close(),
    }
  }

  /** Replaces a long value with its short name. A corrupted value gets a name that no write used. */
  shortened<Answer extends Pick<Outcome, 'seen'>>(answer: Answer): Answer {
    const { seen } = answer
    if (typeof seen?.value !== 'string') return answer
    const [name = ''] = seen.value.split(SEPARATOR, 1)
    const value =
      this.#valueOf(name) === seen.value ? name : `damaged: ${seen.value.length} characters of ${name}`
    return { ...answer, seen: { ...seen, value } }
  }

  #valueOf(name: string): string {
    const length = this.#lengthOf(name)
    if (length === 0) return name
    // The name is at both ends, so that a mix of two values is detected.
    return `${name}${SEPARATOR}${PADDING.slice(0, length - 2 * (name.length + SEPARATOR.length))}${SEPARATOR}${name}`
  }
}
