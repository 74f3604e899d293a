// Lists the lines that an import refused, and the entries that an export could not write.
import type { Outcome } from '@quorate/protocol'
import type { CliContext } from '../context.ts'
import { keyName, type OutputFormat, toJson } from '../output.ts'
import { escapeLine } from '../escape-controls.ts'

export interface Refusal {
  /** Null in an export. */
  readonly line: number | null
  /** Null if the line has no key that can be read. A key that is not UTF-8 is `0x` and its hexadecimal digits. */
  readonly key: string | null
  readonly reason: string
  /** `unknown` if the entry may have been written. */
  readonly outcome: Outcome
}

/** The answer and a terminal show at most this many refusals. */
const KEPT_MAX = 100

/** Writes each refusal to standard error at once, so that no list grows in memory. A terminal gets only the first ones, at the end. */
export class RefusalReporter {
  readonly #context: Pick<CliContext, 'err' | 'screen'>
  readonly #output: OutputFormat
  readonly #kept: Refusal[] = []
  #count = 0

  constructor(context: Pick<CliContext, 'err' | 'screen'>, output: OutputFormat) {
    this.#context = context
    this.#output = output
  }

  get first(): readonly Refusal[] {
    return this.#kept.toSorted((one, other) => (one.line ?? 0) - (other.line ?? 0))
  }

  add(line: number | null, key: Uint8Array | null, reason: string, outcome: Outcome = 'not-done'): void {
    const refusal = { line, key: key === null ? null : keyName(key), reason, outcome }
    this.#count += 1
    if (this.#count <= KEPT_MAX) this.#kept.push(refusal)
    if (!this.#context.screen.errIsTerminal) this.#print(refusal)
  }

  /** Call it once the line of progress is erased. */
  end(): void {
    if (!this.#context.screen.errIsTerminal) return
    for (const refusal of this.first) this.#print(refusal)
    if (this.#count > KEPT_MAX)
      this.#context.err(`and ${this.#count - KEPT_MAX} more; add 2> refused.txt for the whole list\n`)
  }

  /** @json export, import: a refusal on standard error */
  #print(refusal: Refusal): void {
    if (this.#output === 'json' || this.#output === 'jsonl') return this.#context.err(`${toJson(refusal)}\n`)
    const { line, key, reason } = refusal
    const place = [...(line === null ? [] : [`line ${line}`]), ...(key === null ? [] : [`key ${key}`])]
    this.#context.err(`${escapeLine(`${place.join(', ')}: ${reason}`)}\n`)
  }
}
