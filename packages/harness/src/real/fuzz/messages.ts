// The job that the fuzzer sends to its child process, and the reports that the child sends back.
import { writeSync } from 'node:fs'
import type { Usage } from './caps.ts'
import type { Outcome } from './target.ts'

export interface FuzzJob {
  /** URL of a module that exports `targets`. */
  readonly module: string
  readonly target: string
  readonly seed: number
  /** The numbers of the first and the last input. */
  readonly first: number
  readonly last: number
  /** No input starts after this Unix time in ms. It must be finite, because the job is serialized as JSON. */
  readonly endsAt: number
  /** The byte budget for the large pieces of one input. */
  readonly bytesMax: number
  readonly caps: Usage
  readonly directory: string
}

export type Report =
  | { readonly type: 'began'; readonly input: number }
  | { readonly type: 'generated'; readonly preview: string }
  | { readonly type: 'passed'; readonly outcome: Outcome; readonly usage: Usage }
  | { readonly type: 'failed'; readonly reason: string }

export const REPORTS_FD = 3

/** Writes synchronously, so that the report is sent before the next input can hang or kill the process. */
export function report(message: Report): void {
  writeSync(REPORTS_FD, `${JSON.stringify(message)}\n`)
}
