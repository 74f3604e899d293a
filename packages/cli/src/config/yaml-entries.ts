// Lists the settings that a YAML document names, each with the text that was typed for it.
import { type Document, type LineCounter, type Scalar, visit } from 'yaml'

export interface Entry {
  /** The name as typed, after the names of its sections: `log.level`. */
  readonly name: string
  readonly line: number
  readonly form: 'text' | 'list' | 'mapping'
  /** The value as typed, so that `007` and `1.10` stay what they are; '' for an empty one. Items are joined by commas. */
  readonly text: string
  /** The number that YAML reads from the text, in its usual spelling: 1000000000 for `1e9`. */
  readonly number: string | null
}

/** Replaces each scalar of the document, to keep the text as typed. */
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
 * Lists each setting below a section (a name that `isSection` knows) on its own. Returns null if the document is no mapping.
 * @throws ReferenceError if aliases stand for far more than the size of the file.
 */
export function entriesOf(
  document: Document,
  lines: LineCounter,
  isSection: (name: string) => boolean,
): Entry[] | null {
  visit(document, {
    Scalar: (_, scalar) => {
      scalar.value = new RawScalar(scalar)
    },
  })
  // Maps instead of objects: an object would put numeric keys first, and lose a key `__proto__`.
  const root: unknown = document.toJS({ mapAsMap: true })
  if (root === null || (root instanceof RawScalar && root.text === '')) return []
  return root instanceof Map ? [...entriesBelow(root, '', lines, isSection)] : null
}

function* entriesBelow(
  map: ReadonlyMap<unknown, unknown>,
  above: string,
  lines: LineCounter,
  isSection: (name: string) => boolean,
): Generator<Entry> {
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
