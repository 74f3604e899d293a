// A tree as a map from keys to values during one command. Changes wait until `flush`, which applies them in one pass.
import { readAll } from '../tree/page-store.ts'
import { type Item, itemOf } from '../tree/page.ts'
import { compareEdits, type Position, type Tree } from '../tree/tree.ts'

export class Records {
  /** It lacks the changes that wait for `flush`. */
  readonly tree: Tree
  /** Invariant: the tree has not changed since these were found. */
  readonly #positions = new Map<string, Position>()
  readonly #changes = new Map<string, { readonly key: Buffer; readonly value: Buffer | null }>()

  constructor(tree: Tree) {
    this.tree = tree
  }

  get(key: Buffer): Buffer | null {
    const name = key.toString('latin1')
    return (this.#changes.get(name) ?? this.#seek(name, key)).value
  }

  /** Null deletes the record. */
  set(key: Buffer, value: Buffer | null): void {
    this.#changes.set(key.toString('latin1'), { key, value })
  }

  /**
   * Yields the records with the ranks `[from, to)` in passes: `expected` records first, and twice as many in each later pass. A pass that
   * misses a page makes the leader run the command again, so passes of one length would need quadratic work after a restart.
   */
  *scan(from: number, to: number, expected: number): Generator<Item[], void> {
    for (let start = from, length = Math.max(1, expected); start < to; length *= 2) {
      const end = Math.min(to, start + length)
      yield this.tree.slice(start, end, itemOf)
      start = end
    }
  }

  /** Returns false if nothing has changed. */
  flush(): boolean {
    const edits = readAll([...this.#changes], ([name, { key, value }]) => {
      const { rank, value: stored } = this.#seek(name, key)
      const isSame = value === null ? stored === null : stored?.equals(value) === true
      return isSame ? [] : [{ rank, removed: stored === null ? 0 : 1, item: value && { key, value } }]
    }).flat()
    this.tree.edit(edits.toSorted(compareEdits))
    this.#changes.clear()
    this.#positions.clear()
    return edits.length > 0
  }

  #seek(name: string, key: Buffer): Position {
    const position = this.#positions.get(name) ?? this.tree.seek(key)
    this.#positions.set(name, position)
    return position
  }
}
