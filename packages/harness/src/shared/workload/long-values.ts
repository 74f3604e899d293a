// Lets clients write long values while the history records only a short name for each value.
import { crc16 } from '@quorate/protocol'
import type { Outcome, WorkloadClient } from '../store/client.ts'

const SEPARATOR = '|'
const LONG_ONE_IN = 12

export class LongValues {
  readonly #lengthOf: (name: string) => number
  /** Kept between calls, so that the clients stay cheap. They run on the same machine as the store, which should be the bottleneck. */
  #padding = ''

  /** `lengthOf` returns the length of the value for a name, or 0 to use the name itself as the value. */
  constructor(lengthOf: (name: string) => number) {
    this.#lengthOf = lengthOf
  }

  /** Gives one value in twelve this length. The choice depends only on the name, so that a read knows which value to expect. */
  static amongShortOnes(length: number): LongValues {
    return new LongValues((name) => (crc16(Buffer.from(name)) % LONG_ONE_IN === 0 ? length : 0))
  }

  /** Returns a client that expands names to long values on writes, and shortens them again in results. */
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

  /** Replaces the value in an answer with its name. A corrupted value gets a name that no client wrote. */
  shortened<Answer extends Pick<Outcome, 'seen'>>(answer: Answer): Answer {
    const { seen } = answer
    if (typeof seen?.value !== 'string') return answer
    // The name is copied, because V8 would keep the whole value in memory for as long as the history holds a slice of it.
    const name = Buffer.from(seen.value.split(SEPARATOR, 1).join()).toString()
    const value =
      this.#valueOf(name) === seen.value ? name : `damaged: ${seen.value.length} characters of ${name}`
    return { ...answer, seen: { ...seen, value } }
  }

  #valueOf(name: string): string {
    const length = this.#lengthOf(name)
    if (length === 0) return name
    if (this.#padding.length < length) this.#padding = '.'.repeat(length)
    // The name appears at both ends, so that a value spliced from two different values is detected.
    return `${name}${SEPARATOR}${this.#padding.slice(0, length - 2 * (name.length + SEPARATOR.length))}${SEPARATOR}${name}`
  }
}
