// Collects the warnings about a file. They are deduplicated and capped, because an import reads the file several times and a file may have
// a million unknown fields.

/** The maximum number of warnings that differ only in their quoted text. */
const SIMILAR_MAX = 10

export class Warnings {
  /** Groups warnings by their text without quoted strings and digits, so that many warnings of one kind never crowd out another kind. */
  readonly #byKind = new Map<string, Set<string>>()

  readonly add = (text: string): void => {
    const kind = text.replaceAll(/"(?:[^"\\]|\\.)*"|\d/g, '')
    const similar = this.#byKind.get(kind) ?? new Set()
    if (similar.size < SIMILAR_MAX) this.#byKind.set(kind, similar.add(text))
  }

  get all(): string[] {
    return [...this.#byKind.values()].flatMap((similar) => [...similar])
  }
}
