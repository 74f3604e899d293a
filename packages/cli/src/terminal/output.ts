// Prints results and errors, as tables or in machine-readable formats. `npm run fix` documents the fields of all JSON output in
// docs/reference/json.md. Each result is listed under the name of its file in commands/, or under the name in an enclosing `@json` tag.
import { escapeJson, escapeLine, escapeText, toJson } from '@quorate/inspection'
import { messageOf } from '@quorate/runtime'
import { QuorateError } from '@quorate/protocol'
import { colorize } from './color.ts'
import type { CliContext, Screen } from '../context.ts'
import { HintedError, PartlyDoneError, UsageError } from '../exit-code.ts'

export const outputFormats = ['table', 'json', 'jsonl', 'yaml', 'name'] as const
export type OutputFormat = (typeof outputFormats)[number]

interface OutputContext {
  readonly out: (text: string) => void
  readonly screen: Pick<Screen, 'outIsTerminal'>
}

/** Prints a single result. The table may be empty. */
export async function printOne(
  context: OutputContext,
  { output }: { readonly output: OutputFormat },
  answer: {
    readonly record: Readonly<Record<string, unknown>>
    /** The table output, in which terminal control characters must already be escaped. */
    readonly table: string
    /** The output for `-o name`: the name of the item that was found or changed, or null if there was none. */
    readonly name: string | null
  },
): Promise<void> {
  switch (output) {
    case 'table':
      return context.out(answer.table)
    case 'name':
      return context.out(answer.name === null ? '' : nameLine(context, answer.name))
    case 'yaml':
      return context.out(await toYaml(answer.record))
    case 'json':
    case 'jsonl':
      return context.out(`${toJson(answer.record)}\n`)
  }
}

/** Reports a missing key on a terminal, because a user might mistake empty output for success. */
export function reportMiss(
  { err, screen }: Pick<CliContext, 'err' | 'screen'>,
  { output }: { readonly output: OutputFormat },
  key: string,
): void {
  if (output === 'table' && screen.errIsTerminal) err(`no such key: ${escapeLine(key)}\n`)
}

/** Prints a list of results. `json` prints a single-line array, and `jsonl` prints one line per record. */
export async function printList(
  context: OutputContext,
  { output }: { readonly output: OutputFormat },
  answer: {
    readonly records: readonly unknown[]
    readonly names: readonly string[]
    readonly table: () => string
  },
): Promise<void> {
  switch (output) {
    case 'table':
      return context.out(answer.table())
    case 'name':
      return context.out(answer.names.map((name) => nameLine(context, name)).join(''))
    case 'yaml':
      return context.out(await toYaml(answer.records))
    case 'json':
      return context.out(`${toJson(answer.records)}\n`)
    case 'jsonl':
      return context.out(answer.records.map((record) => `${toJson(record)}\n`).join(''))
  }
}

/** Formats a name for `-o name`. Control characters are escaped only on a terminal. */
export function nameLine({ screen }: Pick<OutputContext, 'screen'>, name: string): string {
  return `${screen.outIsTerminal ? escapeLine(name) : name}\n`
}

/** Formats the same data as `toJson`, but as YAML. */
export const toYaml = (value: unknown): Promise<string> => jsonToYaml(toJson(value))

/** The YAML library is imported lazily, so other output formats do not load it. */
export async function jsonToYaml(json: string): Promise<string> {
  const { Document, visit } = await import('yaml')
  const document = new Document(JSON.parse(json))
  visit(document, {
    Scalar: (_, scalar) => {
      // YAML supports escape sequences only in double-quoted strings.
      if (typeof scalar.value === 'string' && escapeJson(scalar.value) !== scalar.value)
        scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return escapeJson(document.toString({ lineWidth: 0 }))
}

/**
 * Formats a failure for stderr: its code, its outcome, and a hint.
 * @json a failure
 */
export function formatError(failure: unknown, format: OutputFormat, color: boolean = false): string {
  const isPartlyDone = failure instanceof PartlyDoneError
  const error = isPartlyDone ? failure.cause : failure
  const message = messageOf(error)
  const given = error instanceof QuorateError || error instanceof HintedError ? error.hint : undefined
  // The client's hint speaks only of the last request.
  const hint = isPartlyDone ? given?.replace(/^nothing (?:happened|was changed)/, failure.message) : given
  const code = error instanceof QuorateError ? error.code : error instanceof UsageError ? 'USAGE' : 'FAILED'
  const outcome = isPartlyDone ? 'unknown' : error instanceof QuorateError ? error.outcome : 'not-done'
  if (format === 'json' || format === 'jsonl') return `${toJson({ code, outcome, message, hint })}\n`
  const headline = code === 'USAGE' || code === 'FAILED' ? message : `${code} (${outcome}): ${message}`
  const advice = hint === undefined ? '' : `hint: ${escapeText(hint)}\n`
  return `${colorize('error:', 'red', color)} ${escapeText(headline)}\n${advice}`
}
