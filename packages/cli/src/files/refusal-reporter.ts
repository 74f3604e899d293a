// Reports the lines that an import refused, and the keys that an export or a copy could not write.
import { displayKey, escapeLine, toJson } from '@quorate/inspection'
import type { Outcome } from '@quorate/protocol'
import type { CliContext } from '../context.ts'
import type { KeyNames } from '../keys/database-option.ts'
import type { OutputFormat } from '../terminal/output.ts'

export interface RefusedLine {
  /** Null in an export or a copy. */
  readonly line: number | null
  /** Null if the line has no readable key. A key that is not UTF-8 is shown in hex with a `0x` prefix. */
  readonly key: string | null
  readonly reason: string
  /** `unknown` if the entry may have been written. */
  readonly outcome: Outcome
}

/** The maximum number of refusals included in the summary or shown on a terminal. */
const KEPT_MAX = 100

/**
 * Streams refusals to standard error, so that they do not accumulate in memory. On a terminal, only the first `KEPT_MAX` are printed, at
 * the end.
 */
export class RefusalReporter {
  readonly #context: Pick<CliContext, 'err' | 'screen'>
  readonly #output: OutputFormat
  readonly #nameOf: KeyNames['nameOf']
  readonly #kept: RefusedLine[] = []
  #count = 0

  /** `nameOf` turns the keys that `add` gets into the names that the user knows. */
  constructor(
    context: Pick<CliContext, 'err' | 'screen'>,
    output: OutputFormat,
    nameOf: KeyNames['nameOf'] = (key) => key,
  ) {
    this.#nameOf = nameOf
    this.#context = context
    this.#output = output
  }

  get first(): readonly RefusedLine[] {
    return this.#kept.toSorted((one, other) => (one.line ?? 0) - (other.line ?? 0))
  }

  add(line: number | null, key: Uint8Array | null, reason: string, outcome: Outcome = 'not-done'): void {
    const refusal = { line, key: key === null ? null : displayKey(this.#nameOf(key)), reason, outcome }
    this.#count += 1
    if (this.#count <= KEPT_MAX) this.#kept.push(refusal)
    if (!this.#context.screen.errIsTerminal) this.#print(refusal)
  }

  /** Call this after the progress line has been erased. */
  end(): void {
    if (!this.#context.screen.errIsTerminal) return
    for (const refusal of this.first) this.#print(refusal)
    if (this.#count > KEPT_MAX)
      this.#context.err(`and ${this.#count - KEPT_MAX} more; add 2> refused.txt for the whole list\n`)
  }

  /** @json export, import, copy: a refusal on standard error */
  #print(refusal: RefusedLine): void {
    if (this.#output === 'json' || this.#output === 'jsonl') return this.#context.err(`${toJson(refusal)}\n`)
    const { line, key, reason } = refusal
    const place = [...(line === null ? [] : [`line ${line}`]), ...(key === null ? [] : [`key ${key}`])]
    this.#context.err(`${escapeLine(`${place.join(', ')}: ${reason}`)}\n`)
  }
}
