// A sorted set is a tree ordered by score and name. Once it outgrows its head, it also has an index from names to scores.
import { mapKeyOf } from '@quorate/protocol'
import type { Collection } from './collection.ts'
import { Dictionary, type OnAdded } from './dictionary.ts'
import { COMMON_PREFIX_BYTES_MAX, commonPrefixTooLong } from './limits.ts'
import { readScore, SCORE_BYTES, scoreItem, scoreKey } from './score.ts'
import type { PrefixedItem } from '../formats/prefixed-item.ts'
import { compareBytes } from '../formats/byte-ranges.ts'
import { type Item, itemBytes, type ItemCursor, NO_BYTES } from '../formats/page.ts'
import { removalAt, type Tree } from './tree/tree.ts'

const UPDATE_WORK = 0.4
/** Removing one member from both trees. It exceeds the sum of the charges, because V8 takes long to optimise that code. */
const REMOVED_MEMBER_WORK = 4

export interface ScoredMember {
  readonly name: Buffer
  readonly score: number
}

/** Returns a member's new score, or null to leave the member as it is. `current` is null for a new member. It must be a pure function. */
type NextScore = (current: number | null, given: number) => number | null

/** The effect of a list of members on a set. */
class Update {
  /** The occurrences that added a member. */
  added = 0
  /** The occurrences that added a member or changed its score. */
  changed = 0
  /** The last result of `NextScore`. */
  score: number | null = null
  /** The keys that the tree of scores gains. Invariant: none of them is stored. */
  readonly insertions: PrefixedItem[] = []
  /** The keys with the members' previous scores. Invariant: all of them are stored. */
  readonly removals: PrefixedItem[] = []
  /** The changed members whose names could share too long a prefix. */
  readonly longMembers: ScoredMember[] = []

  /** Counts one occurrence of a name, and returns the member's score after it. */
  count(current: number | null, score: number | null): number | null {
    this.score = score
    if (score === null || score === current) return current
    this.changed += 1
    if (current === null) this.added += 1
    return score
  }

  /** Call this at most once for a name, with two different scores. */
  move(name: Buffer, previous: number | null, score: number): void {
    this.insertions.push(scoreItem(score, name))
    if (previous !== null) this.removals.push(scoreItem(previous, name))
    if (name.length >= COMMON_PREFIX_BYTES_MAX) this.longMembers.push({ name, score })
  }
}

export const scoredNameOf = (cursor: ItemCursor): Buffer =>
  cursor.view(cursor.keyAt + SCORE_BYTES, cursor.valueAt)

export const scoredMemberOf = (cursor: ItemCursor): ScoredMember => ({
  name: scoredNameOf(cursor),
  score: readScore(cursor.page, cursor.keyAt),
})

const scoreIn = (value: Buffer | null): number | null => (value === null ? null : readScore(value, 0))

const indexItemOf = ({ name, score }: ScoredMember): Item => ({ key: name, value: scoreKey(score, NO_BYTES) })

export class RedisSortedSet {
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
    if (this.collection.isHashed) return scoreIn(this.#index.get(name))
    let score: number | null = null
    this.tree.forEach(0, this.length, (cursor) => {
      if (cursor.hasKey(name, SCORE_BYTES)) score = readScore(cursor.page, cursor.keyAt)
    })
    return score
  }

  scoresOf(names: readonly Buffer[]): (number | null)[] {
    return this.collection.isHashed
      ? this.#index.getAll(names).map(scoreIn)
      : names.map((name) => this.scoreOf(name))
  }

  /** Returns the number of members that sort before this score and name. */
  rankOf(score: number, name: Buffer): number {
    return this.tree.locateOne(scoreItem(score, name)).rank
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

  /** A name may occur more than once, and each occurrence sees the score that the one before has set. */
  set(
    members: readonly ScoredMember[],
    next: NextScore = (_, given) => given,
    onAdded?: OnAdded,
  ): Pick<Update, 'added' | 'changed' | 'score'> {
    const update =
      (this.collection.isHashed ? null : this.#updateOfHead(members, next)) ??
      this.#updateIndex(members, next, onAdded)
    this.#updateScores(update)
    for (const member of update.longMembers) this.#checkPrefix(member)
    return update
  }

  #updateScores({ insertions, removals }: Update): void {
    const { tree } = this
    if (removals.length === 0) return tree.put(tree.locate(insertions))
    // One search for both lists passes each page once, and merges them in the order that `edit` needs. It finds only the removals stored.
    const merged = tree.locate(insertions.concat(removals))
    tree.edit(
      merged.map((item) =>
        item.stored === null ? { rank: item.rank, removed: 0, item } : removalAt(item.rank),
      ),
    )
  }

  /** Returns null as soon as the members outgrow the head. */
  #updateOfHead(members: readonly ScoredMember[], next: NextScore): Update | null {
    const update = new Update()
    const changes = new Map<string, ScoredMember & { readonly previous: number | null }>()
    let growth = 0
    for (const { name, score: given } of members) {
      const text = mapKeyOf(name)
      const previous = this.scoreOf(name)
      const current = changes.get(text)?.score ?? previous
      const score = update.count(current, next(current, given))
      if (score === null || score === current) continue
      if (current === null) growth += itemBytes(scoreItem(score, name))
      if (!this.collection.fitsHead(growth)) return null
      changes.set(text, { name, score, previous })
    }
    for (const { name, score, previous } of changes.values())
      if (score !== previous) update.move(name, previous, score)
    return update
  }

  /** Changes the index, which it creates if necessary. The caller must change the tree of scores. */
  #updateIndex(members: readonly ScoredMember[], next: NextScore, onAdded?: OnAdded): Update {
    const index = this.#index
    if (!this.collection.isHashed) {
      this.collection.startHashing()
      index.set(this.slice(0, this.length).map(indexItemOf))
    }
    this.collection.charge(members.length * UPDATE_WORK)
    const update = new Update()
    const items = index.locate(members.map(({ name }) => name))
    const changed: PrefixedItem[] = []
    /** The score that the earlier occurrences of the current name have left. */
    let pending: number | null = null
    items.forEach((item, at) => {
      const previous = scoreIn(item.stored)
      const current = pending ?? previous
      const score = update.count(current, next(current, members[item.index]?.score ?? 0))
      if (current === null && score !== null) onAdded?.(item.index)
      const isRepeated = item.hasKeyOf(items[at + 1])
      pending = isRepeated ? score : null
      if (isRepeated || score === null || score === previous) return
      update.move(item.name, previous, score)
      item.value = scoreKey(score, NO_BYTES)
      changed.push(item)
    })
    index.tree.put(changed)
    return update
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
    const items: PrefixedItem[] = []
    const indexRanks: number[] = []
    this.collection.expectTurnWork(Math.min(names.length, this.length) * REMOVED_MEMBER_WORK)
    if (this.collection.isHashed)
      for (const { name, rank, stored } of this.#index.locate(names)) {
        if (stored === null) continue
        items.push(scoreItem(readScore(stored, 0), name))
        indexRanks.push(rank)
      }
    else
      for (const name of names) {
        const score = this.scoreOf(name)
        if (score !== null) items.push(scoreItem(score, name))
      }
    if (items.length === 0) return 0
    const ranks = this.tree.locate(items).map(({ rank }) => rank)
    if (indexRanks.length > 0) this.#index.tree.removeEach(indexRanks)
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
      if (collection.isHashed) {
        collection.expectTurnWork((to - from) * REMOVED_MEMBER_WORK)
        this.#index.expectLookups(to - from)
        this.#index.delete(this.tree.slice(from, to, scoredNameOf))
      }
      this.tree.remove(from, to)
    }
  }
}
