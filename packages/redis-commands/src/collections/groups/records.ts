// A tree as a map from keys to values during one command. Changes wait until `flush`, which applies them in one pass.
import { mapKeyOf } from '@quorate/protocol'
import { readAll } from '../tree/page-store.ts'
import { compareEdits, type RankedValue, type Tree } from '../tree/tree.ts'

export class Records {
  /** It lacks the changes that wait for `flush`. */
  readonly tree: Tree
  /** Invariant: the tree has not changed since these were found. */
  readonly #positions = new Map<string, RankedValue>()
  readonly #changes = new Map<string, { readonly key: Buffer; readonly value: Buffer | null }>()

  constructor(tree: Tree) {
    this.tree = tree
  }

  get(key: Buffer): Buffer | null {
    const name = mapKeyOf(key)
    return (this.#changes.get(name) ?? this.#seek(name, key)).value
  }

  /** Null deletes the record. */
  set(key: Buffer, value: Buffer | null): void {
    this.#changes.set(mapKeyOf(key), { key, value })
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

  #seek(name: string, key: Buffer): RankedValue {
    const position = this.#positions.get(name) ?? this.tree.seek(key)
    this.#positions.set(name, position)
    return position
  }
}
