// Extracts the settings from a YAML document, preserving the source text of each value.
import { type Document, type LineCounter, type Scalar, visit } from 'yaml'

export interface YamlEntry {
  /** The name as written, prefixed with its section names, such as `log.level`. */
  readonly name: string
  readonly line: number
  readonly form: 'text' | 'list' | 'mapping'
  /** The value as written, so that `007` and `1.10` are preserved, or '' if it is empty. List items are joined with commas. */
  readonly text: string
  /** The canonical form of the value if YAML parses it as a number, such as 1000000000 for `1e9`. */
  readonly number: string | null
}

/** Wraps each scalar in the document to preserve its source text. */
class RawScalar {
  readonly text: string
  readonly number: string | null
  readonly offset: number
  constructor({ value, source, range }: Scalar) {
    this.text = value === null ? '' : typeof value === 'string' ? value : (source ?? '')
    this.number = typeof value === 'number' ? String(value) : null
    this.offset = range?.[0] ?? 0
  }
}

/**
 * Returns one entry per setting, flattening the sections that `isSection` recognizes. Returns null if the document is not a mapping.
 * @throws ReferenceError if aliases expand to far more than the size of the file.
 */
export function entriesOf(
  document: Document,
  lines: LineCounter,
  isSection: (name: string) => boolean,
): YamlEntry[] | null {
  visit(document, {
    Scalar: (_, scalar) => {
      scalar.value = new RawScalar(scalar)
    },
  })
  // Use Maps, because a plain object would move numeric keys to the front and lose a `__proto__` key.
  const root: unknown = document.toJS({ mapAsMap: true })
  if (root === null || (root instanceof RawScalar && root.text === '')) return []
  return root instanceof Map ? [...entriesBelow(root, '', lines, isSection)] : null
}

function* entriesBelow(
  map: ReadonlyMap<unknown, unknown>,
  above: string,
  lines: LineCounter,
  isSection: (name: string) => boolean,
): Generator<YamlEntry> {
  for (const [key, value] of map) {
    const name = `${above}${textOf(key)}`
    if (isSection(name) && textOf(value) === '') continue
    if (isSection(name) && value instanceof Map) yield* entriesBelow(value, `${name}.`, lines, isSection)
    else
      yield {
        name,
        line: lines.linePos(key instanceof RawScalar ? key.offset : 0).line,
        form: value instanceof Map ? 'mapping' : Array.isArray(value) ? 'list' : 'text',
        text: textOf(value),
        number: value instanceof RawScalar ? value.number : null,
      }
  }
}

function textOf(value: unknown): string {
  if (value instanceof RawScalar) return value.text
  const items = Array.isArray(value)
    ? value.map(textOf)
    : value instanceof Map
      ? [...value].map(([name, item]) => `${textOf(name)}=${textOf(item)}`)
      : []
  return items.filter((item) => item !== '').join(',')
}
