// Reads a YAML config file. Unknown keys are rejected with their line number.
import { closestMatch, decodeText, messageOf } from '@quorate/runtime'
import { readFileSync, statSync } from 'node:fs'
import { InvalidArgumentError } from 'commander'
import { type Document, LineCounter, parseDocument } from 'yaml'
import { UsageError } from '../exit-code.ts'
import { parserOf, type Setting } from './setting.ts'
import { entriesOf, type YamlEntry } from './yaml-entries.ts'

/** The maximum file size, which is far larger than any hand-written config. */
const fileBytesMax = 1_048_576

export interface ConfigFile {
  /** The values keyed by setting path, such as `log.format`, and parsed like the corresponding flags. Empty settings are omitted. */
  readonly values: ReadonlyMap<string, unknown>
  /** Returns `FILE:LINE` of a setting. */
  readonly locationOf: (path: string) => string
}

/** @throws UsageError if the file is unreadable, is not YAML, or contains an unknown setting. */
export function readConfigFile(file: string, settings: readonly Setting[]): ConfigFile {
  const values = new Map<string, unknown>()
  const lineNumbers = new Map<string, number>()
  const errors: string[] = []
  let hint: string | undefined
  for (const entry of readEntries(file, settings)) {
    const addError = (words: string) => errors.push(`${file}:${entry.line}: ${words}`)
    const setting = settings.find(({ path }) => normalizeName(path) === normalizeName(entry.name))
    const before = setting === undefined ? undefined : lineNumbers.get(setting.path)
    if (setting === undefined) {
      addError(`unknown key ${entry.name}`)
      hint ??= hintFor(entry.name, settings)
    } else if (before !== undefined) addError(`${setting.path} is set twice, first on line ${before}`)
    else {
      lineNumbers.set(setting.path, entry.line)
      try {
        if (entry.text !== '') values.set(setting.path, valueOf(setting, entry))
      } catch (error) {
        if (!(error instanceof InvalidArgumentError)) throw error
        addError(`${setting.path}: ${error.message}`)
      }
    }
  }
  if (errors.length > 0) throw new UsageError(errors.join('\n'), hint)
  return { values, locationOf: (path) => `${file}:${lineNumbers.get(path) ?? 1}` }
}

/**
 * Ignores case and separators, so that `max-bytes`, `maxBytes` and `MAX_BYTES` are equivalent, as are `log.level` and `logLevel`. No two
 * settings normalize to the same name.
 */
function normalizeName(name: string): string {
  return name.replaceAll(/[-_. ]/g, '').toLowerCase()
}

function hintFor(name: string, settings: readonly Setting[]): string {
  const known = settings.filter(({ hidden }) => !hidden).map(({ path }) => path)
  const below = known.filter((path) => path.startsWith(`${name}.`))
  const suggestion = below.length > 0 ? below.join(' or ') : closestMatch(name, known)
  return suggestion === null ? `valid keys are ${known.join(', ')}` : `did you mean ${suggestion}?`
}

/** @throws InvalidArgumentError for a value that the flag would refuse too. */
function valueOf(setting: Setting, { form, text, number }: YamlEntry): unknown {
  const { inFile } = setting
  if (form !== 'text' && form !== inFile && !(form === 'list' && inFile === 'mapping'))
    throw new InvalidArgumentError(`Expected a single value, got a ${form}.`)
  // The decoder replaces invalid bytes with U+FFFD.
  if (text.includes('\uFFFD'))
    throw new InvalidArgumentError('The value is not valid UTF-8. Save the file as UTF-8.')
  const parse = parserOf(setting)
  try {
    return parse(text)
  } catch (error) {
    // Retry with the number that YAML parsed, so that `1e9` works as a byte count.
    if (number === null || number === text || !(error instanceof InvalidArgumentError)) throw error
    return parse(number)
  }
}

function readEntries(file: string, settings: readonly Setting[]): readonly YamlEntry[] {
  const lines = new LineCounter()
  const document = parseFile(file, lines)
  const sections = new Set(
    settings.flatMap(({ path }) => (path.includes('.') ? [normalizeName(path.split('.', 1)[0] ?? '')] : [])),
  )
  let entries: YamlEntry[] | null
  try {
    entries = entriesOf(document, lines, (name) => sections.has(normalizeName(name)))
  } catch (error) {
    throw new UsageError(`${file}:1: not YAML: ${messageOf(error)}`)
  }
  if (entries !== null) return entries
  throw new UsageError(`${file}:1: expected a mapping of settings`, form)
}

function parseFile(file: string, lineCounter: LineCounter): Document {
  let text: string
  try {
    if (statSync(file).size > fileBytesMax) throw new Error(`the file is larger than ${fileBytesMax} bytes`)
    text = decodeText(readFileSync(file))
  } catch (error) {
    throw new UsageError(`cannot read the settings in ${file}: ${messageOf(error)}`)
  }
  const document = parseDocument(text, { lineCounter, prettyErrors: false })
  // Treat warnings as errors, because they mean that YAML would not parse the text as intended.
  const [problem] = [...document.errors, ...document.warnings]
  if (problem !== undefined)
    throw new UsageError(
      `${file}:${lineCounter.linePos(problem.pos[0]).line}: not YAML: ${problem.message}`,
      unicodeSpace.test(text)
        ? 'the file contains non-breaking or other Unicode spaces; replace them with plain spaces'
        : form,
    )
  return document
}

/** Unicode spaces that look like plain spaces, but that YAML does not treat as whitespace. */
const unicodeSpace = /[\u00A0\u1680\u2000-\u200B\u202F\u205F\u3000]/
const form = 'write each setting as a name, a colon, a space and its value: "id: n1"'
