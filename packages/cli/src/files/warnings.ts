// Collects the warnings about a file. An import reads its file several times, and a file may have a million unknown members.

/** An import shows at most this many warnings that differ only in what they quote. */
const SIMILAR_MAX = 10

export class Warnings {
  /** By the text without its quoted parts and digits, so that many warnings of one kind never hide another kind. */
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
