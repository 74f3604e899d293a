// A sorted set is a tree ordered by score and name. Once it outgrows its head, it also has an index from names to scores.
import type { Collection } from './collection.ts'
import { Dictionary } from './dictionary.ts'
import { COMMON_PREFIX_BYTES_MAX, commonPrefixTooLong } from './limits.ts'
import { readScore, SCORE_BYTES, scoreKey } from './score.ts'
import type { Edit } from './tree/edit.ts'
import { readAll } from './tree/page-store.ts'
import { compareBytes, type Item, itemBytes, type ItemCursor, NO_BYTES } from '../formats/page.ts'
import { compareEdits, removalAt, type Tree } from './tree/tree.ts'

export interface ScoredMember {
  readonly name: Buffer
  readonly score: number
}

export interface ScoreChange extends ScoredMember {
  /** The stored score, which differs from `score`. Null or absent for a new member. */
  readonly previous?: number | null
}

export const scoredMemberOf = ({ page, keyAt, valueAt }: ItemCursor): ScoredMember => ({
  name: page.subarray(keyAt + SCORE_BYTES, valueAt),
  score: readScore(page, keyAt),
})

const indexItemOf = ({ name, score }: ScoredMember): Item => ({ key: name, value: scoreKey(score, NO_BYTES) })

export class SortedSet {
  readonly collection: Collection
  readonly tree: Tree
  /** Invariant: has the same members as `tree` if the collection is hashed, and none otherwise. */
  readonly #index: Dictionary

  constructor(collection: Collection) {
    this.collection = collection
    this.tree = collection.tree
    this.#index = new Dictionary(collection, collection.index)
  }

  get length(): number {
    return this.tree.length
  }

  scoreOf(name: Buffer): number | null {
    if (this.collection.isHashed) {
      const value = this.#index.get(name)
      return value === null ? null : readScore(value, 0)
    }
    let score: number | null = null
    this.tree.forEach(0, this.length, (cursor) => {
      if (cursor.hasKey(name, SCORE_BYTES)) score = readScore(cursor.page, cursor.keyAt)
    })
    return score
  }

  scoresOf(names: readonly Buffer[]): (number | null)[] {
    return readAll(names, (name) => this.scoreOf(name))
  }

  /** Returns the number of members that sort before this score and name. */
  rankOf(score: number, name: Buffer): number {
    return this.tree.seek(scoreKey(score, name)).rank
  }

  /** Returns the number of members with a smaller name. The set must not be empty and, as in Redis, its names must ascend. */
  rankOfName(name: Buffer): number {
    const memberAt = (rank: number): ScoredMember => this.tree.at(rank, scoredMemberOf)
    const { score } = memberAt(0)
    if (score === memberAt(this.length - 1).score) return this.rankOf(score, name)
    let low = 0
    for (let high = this.length; low < high;) {
      const middle = Math.floor((low + high) / 2)
      if (compareBytes(memberAt(middle).name, name) < 0) low = middle + 1
      else high = middle
    }
    return low
  }

  /** Returns the number of members with at most this score. */
  rankAfter(score: number): number {
    const key = scoreKey(score, NO_BYTES)
    key.writeBigUInt64BE(key.readBigUInt64BE() + 1n)
    return this.tree.seek(key).rank
  }

  slice(from: number, to: number): ScoredMember[] {
    return this.tree.slice(from, to, scoredMemberOf)
  }

  scan(cursor: number, count: number): { members: ScoredMember[]; next: number } {
    if (!this.collection.isHashed) return { members: this.slice(0, this.length), next: 0 }
    const index = this.#index
    const { from, to, next } = index.scan(cursor, count)
    const members = index.tree.slice(from, to, (item) => ({
      name: index.nameOf(item),
      score: readScore(item.page, item.valueAt),
    }))
    return { members, next }
  }

  /** The names must be distinct. */
  set(changes: readonly ScoreChange[]): void {
    const { collection, tree } = this
    const edits: Edit[] = []
    let growth = 0
    readAll(changes, ({ name, score, previous = null }) => {
      const item = { key: scoreKey(score, name), value: NO_BYTES }
      edits.push({ rank: tree.seek(item.key).rank, removed: 0, item })
      if (previous === null) growth += itemBytes(item)
      else edits.push(removalAt(this.rankOf(previous, name)))
    })
    if (!collection.isHashed && !collection.fitsHead(growth)) {
      collection.startHashing()
      this.#index.set(this.slice(0, this.length).map(indexItemOf))
    }
    if (collection.isHashed) this.#index.set(changes.map(indexItemOf))
    tree.edit(edits.toSorted(compareEdits))
    for (const change of changes) if (change.name.length >= COMMON_PREFIX_BYTES_MAX) this.#checkPrefix(change)
  }

  /** Throws if another member has this stored member's score and prefix. All such members are adjacent. */
  #checkPrefix({ name, score }: ScoredMember): void {
    const prefix = scoreKey(score, name.subarray(0, COMMON_PREFIX_BYTES_MAX))
    const second = this.tree.seek(prefix).rank + 1
    if (
      second < this.length &&
      this.tree.at(second, ({ key }) => prefix.equals(key.subarray(0, prefix.length)))
    )
      throw commonPrefixTooLong()
  }

  /** Returns the number of members that existed. */
  delete(names: readonly Buffer[]): number {
    const ranks: number[] = []
    readAll(names, (name) => {
      const score = this.scoreOf(name)
      if (score !== null) ranks.push(this.rankOf(score, name))
    })
    if (this.collection.isHashed && ranks.length > 0) this.#index.delete(names)
    return this.tree.removeEach(ranks)
  }

  remove(from: number, to: number): void {
    const { collection } = this
    const kept = collection.prefersRebuild(to - from)
      ? [...this.slice(0, from), ...this.slice(to, this.length)]
      : null
    // Each member is stored in both trees.
    if (
      kept !== null &&
      collection.mayRebuild(kept.reduce((sum, { name }) => sum + 2 * (name.length + SCORE_BYTES), 0))
    ) {
      collection.clear()
      this.set(kept)
    } else {
      if (collection.isHashed) this.#index.delete(this.slice(from, to).map(({ name }) => name))
      this.tree.remove(from, to)
    }
  }
}
