// Prints answers and failures, as tables for people and in forms for programs. `npm run fix` lists the fields of everything that commands
// print as JSON in docs/operations/json.md. An answer is named after its file in commands/, or by a tag `@json` around the call.
import { isUtf8 } from 'node:buffer'
import { messageOf } from '@quorate/runtime'
import { QuorateError } from '@quorate/protocol'
import { colorize } from './color.ts'
import type { CliContext, Screen } from './context.ts'
import { HintedError, UsageError } from './exit-code.ts'
import { escapeJson, escapeLine, escapeText } from './escape-controls.ts'

export const outputFormats = ['table', 'json', 'jsonl', 'yaml', 'name'] as const
export type OutputFormat = (typeof outputFormats)[number]

interface OutputContext {
  readonly out: (text: string) => void
  readonly screen: Pick<Screen, 'outIsTerminal'>
}

/** Prints one answer. The table may be empty. */
export async function printOne(
  context: OutputContext,
  { output }: { readonly output: OutputFormat },
  answer: {
    readonly record: Readonly<Record<string, unknown>>
    /** Must hold no character that a terminal would obey. */
    readonly table: string
    /** What `-o name` prints: the name of what was found or changed; null if there was none. */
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

/** Reports a miss at a terminal, as a person may take silence for success. */
export function reportMiss(
  { err, screen }: Pick<CliContext, 'err' | 'screen'>,
  { output }: { readonly output: OutputFormat },
  key: string,
): void {
  if (output === 'table' && screen.errIsTerminal) err(`no such key: ${escapeLine(key)}\n`)
}

/** Prints many answers of a kind: `json` is one array on one line, `jsonl` one line each. */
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

/** Formats a name for `-o name`: as it is, or on a terminal with control characters escaped. */
export function nameLine({ screen }: Pick<OutputContext, 'screen'>, name: string): string {
  return `${screen.outIsTerminal ? escapeLine(name) : name}\n`
}

/** Returns a key as text: one that is no UTF-8 as `0x` and its digits. */
export const keyName = (key: string | Uint8Array): string =>
  typeof key === 'string'
    ? key
    : isUtf8(key)
      ? Buffer.from(key).toString()
      : `0x${Buffer.from(key).toString('hex')}`

/**
 * Formats one line of JSON. Bytes are `{ "base64": ... }`. Integers beyond 2^53, NaN and infinities are strings, as JSON has none of them.
 * A `Set` is an array, and a `Map` is an array of pairs.
 */
export function toJson(value: unknown): string {
  const json = JSON.stringify(value, function (this: Record<string, unknown>, key, field: unknown) {
    if (typeof field === 'bigint' || (typeof field === 'number' && !Number.isFinite(field)))
      return String(field)
    if (field instanceof Map || field instanceof Set) return [...field]
    // `Buffer.toJSON` has already made `{ type, data }` of `field`, which a stored object may look like too. Its holder has the original.
    const original = this[key]
    return original instanceof Uint8Array ? { base64: Buffer.from(original).toString('base64') } : field
  })
  return escapeJson(json)
}

/** Formats what `toJson` would give as YAML. */
export const toYaml = (value: unknown): Promise<string> => jsonToYaml(toJson(value))

/** Only this function loads the library for YAML. */
export async function jsonToYaml(json: string): Promise<string> {
  const { Document, visit } = await import('yaml')
  const document = new Document(JSON.parse(json))
  visit(document, {
    Scalar: (_, scalar) => {
      // YAML knows escapes only between double quotes.
      if (typeof scalar.value === 'string' && escapeJson(scalar.value) !== scalar.value)
        scalar.type = 'QUOTE_DOUBLE'
    },
  })
  return escapeJson(document.toString({ lineWidth: 0 }))
}

/** Formats a value for `get`: a string bare, so that it can be piped; anything else as JSON. */
export function formatValue(value: unknown): string {
  return typeof value === 'string' ? value : toJson(value)
}

/**
 * Formats a failure for stderr: its code, its outcome, and a hint.
 * @json a failure
 */
export function formatError(error: unknown, format: OutputFormat, color: boolean = false): string {
  const message = messageOf(error)
  const hint = error instanceof QuorateError || error instanceof HintedError ? error.hint : undefined
  const code = error instanceof QuorateError ? error.code : error instanceof UsageError ? 'USAGE' : 'FAILED'
  const outcome = error instanceof QuorateError ? error.outcome : 'not-done'
  if (format === 'json' || format === 'jsonl') return `${toJson({ code, outcome, message, hint })}\n`
  const headline = code === 'USAGE' || code === 'FAILED' ? message : `${code} (${outcome}): ${message}`
  const advice = hint === undefined ? '' : `hint: ${escapeText(hint)}\n`
  return `${colorize('error:', 'red', color)} ${escapeText(headline)}\n${advice}`
}
