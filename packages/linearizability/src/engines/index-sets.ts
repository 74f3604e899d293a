// Persistent sets of small integers with structural sharing. A set is a binary trie in which equal subtrees are a single node. Equal sets
// therefore have the same id, however they were built, and adding a member costs a few nodes instead of a copy.
import { IDS_MAX } from '../limits.ts'

export const EMPTY_SET = 0
const MEMBER = 1

export class IndexSets {
  readonly #depth: number
  /** The children of each node. Node 0 (an empty subtree) and node 1 (a member) are leaves. */
  readonly #left: number[] = [0, 0]
  readonly #right: number[] = [0, 0]
  readonly #ids = new Map<number, number>()

  /** The sets can hold the members 0..size-1. */
  constructor(size: number) {
    this.#depth = Math.max(1, Math.ceil(Math.log2(Math.max(size, 2))))
  }

  /** Returns the set with the member added. The set must not have it yet. */
  add(set: number, member: number): number {
    return this.#add(set, member, this.#depth - 1)
  }

  #add(node: number, member: number, bit: number): number {
    if (bit < 0) return MEMBER
    const goesRight = ((member >>> bit) & 1) === 1
    const left = this.#left[node] ?? 0
    const right = this.#right[node] ?? 0
    return goesRight
      ? this.#node(left, this.#add(right, member, bit - 1))
      : this.#node(this.#add(left, member, bit - 1), right)
  }

  #node(left: number, right: number): number {
    const key = left * IDS_MAX + right
    let id = this.#ids.get(key)
    if (id === undefined) {
      id = this.#left.push(left) - 1
      if (id >= IDS_MAX) throw new RangeError(`more than ${IDS_MAX} index set nodes`)
      this.#right.push(right)
      this.#ids.set(key, id)
    }
    return id
  }
}
