// The interface between the fuzzer and a parser (docs/contributing/harness.md, "The fuzzer").
import type { FuzzRandom } from './fuzz-random.ts'

export interface FuzzTarget {
  readonly name: string
  /** The parser runs inside a node, where it must not block the event loop for long. */
  readonly isInNode: boolean
  /** Called once in each process. The process exits without closing anything. */
  open(directory: string): Promise<Generate>
}

/** Makes one input from the chooser alone, so that its seed and number repeat it. */
export type Generate = (random: FuzzRandom) => Promise<FuzzInput> | FuzzInput

export interface FuzzInput {
  /** The bytes, which are shown and saved after a finding. */
  readonly bytes: Buffer
  /** How the parser is called, if that varies. */
  readonly flags?: readonly string[]
  /** Gives the input to the parser. Only this is measured. Rejects unless the parser accepts the input or refuses it as documented. */
  feed(): Promise<Outcome>
}

export type Outcome = 'accepted' | 'refused'
