// The interface between the fuzzer and a parser (docs/contributing/harness.md, "The fuzzer").
import type { FuzzRandom } from './fuzz-random.ts'

export interface FuzzTarget {
  readonly name: string
  /** True if the parser runs inside a node, where it must not block the event loop for long. */
  readonly isInNode: boolean
  /** Called once in each process. The process exits without closing anything. */
  open(directory: string): Promise<Generate>
}

/** Generates one input. It must depend only on `random`, so that the seed and input number reproduce it. */
export type Generate = (random: FuzzRandom) => Promise<FuzzInput> | FuzzInput

export interface FuzzInput {
  /** The raw input, which is printed and saved if it causes a finding. */
  readonly bytes: Buffer
  /** The command-line flags for the parser, if they vary between inputs. */
  readonly flags?: readonly string[]
  /**
   * Feeds the input to the parser. Only this call is measured. Rejects unless the parser accepts the input or fails with a documented
   * error.
   */
  feed(): Promise<Outcome>
}

export type Outcome = 'accepted' | 'refused'
