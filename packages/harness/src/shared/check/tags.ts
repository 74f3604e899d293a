// Checks that no read returns an invalidated value (docs/correctness.md, rule 34). Each tag stands for a database row with a revision. A
// writer raises the revision and then invalidates the tag, so every read that begins afterwards must show at least that revision.
import { type Violation, violationsOf } from './violation.ts'

const violation = violationsOf('tags')

/** A revision for each row, in the order of the tags. */
type Revisions = readonly number[]

/** The revision of a row that a value does not show, and that is therefore never too old. */
const NOT_SHOWN = 2 ** 31

/** A cached value. */
export interface LoadedRows {
  /** The sequence number of its load. */
  readonly load: number
  readonly tags: readonly string[]
  /** Covers all rows, because a read may name tags that the entry lacks. */
  readonly revisions: Revisions
}

export type InvalidationKind = 'hard' | 'soft'

type Floors = Readonly<Record<InvalidationKind, Revisions>>

export interface TaggedRead {
  readonly description: string
  /** The client that reads. It must also obey the failed invalidations that it has kept. */
  readonly reader?: object
  /** The tags that the read names. */
  readonly tags?: readonly string[] | undefined
  readonly allowStale?: boolean | undefined
  /** Set for a second check of the same read, which must not count as another hit. */
  readonly isRecheck?: boolean
}

export class TagChecker {
  readonly violations: Violation[] = []
  /** Reads that returned a value whose load began before the read. Only these could have broken the rule. */
  hits = 0
  /** Acknowledged invalidations. */
  invalidations = 0
  readonly #tags: readonly string[]
  #loads = 0
  #revisions: Revisions
  /** The highest revisions whose invalidation was acknowledged. Replaced and never modified, so that a read can keep a snapshot. */
  #acknowledged: Floors
  /** The same for each client's failed invalidations, unless it turns `retryInvalidations` off. */
  readonly #kept = new Map<object | undefined, Floors>()

  constructor(tags: readonly string[]) {
    const zeros = tags.map(() => 0)
    this.#tags = tags
    this.#revisions = zeros
    this.#acknowledged = { hard: zeros, soft: zeros }
  }

  /** Reads the database. */
  load(tags: readonly string[]): LoadedRows {
    this.#loads += 1
    return { load: this.#loads, tags, revisions: this.#revisions }
  }

  /** Builds a value that takes the rows of `inner` from the cache, and the others from the database. */
  loadFrom(inner: LoadedRows): LoadedRows {
    const revisions = this.#tags.map(
      (tag, at) => (inner.tags.includes(tag) ? inner.revisions : this.#revisions)[at] ?? 0,
    )
    return { ...this.load(inner.tags), revisions }
  }

  /** Builds a value from cached values alone. It has their tags, and shows no other row. */
  combine(parts: readonly LoadedRows[]): LoadedRows {
    const revisions = this.#tags.map((tag, at) =>
      Math.min(
        NOT_SHOWN,
        ...parts.filter(({ tags }) => tags.includes(tag)).map((part) => part.revisions[at] ?? 0),
      ),
    )
    return { ...this.load([...new Set(parts.flatMap(({ tags }) => tags))]), revisions }
  }

  /** Changes the rows of the tags. Call the returned function when their invalidation has resolved, or with the client that has kept it. */
  commit(tags: readonly string[], kind: InvalidationKind): (keeper?: object) => void {
    const written = this.#tags.map((tag, at) => (tags.includes(tag) ? (this.#revisions[at] ?? 0) + 1 : 0))
    this.#revisions = highest(this.#revisions, written)
    const raised = (floors: Floors): Floors => ({ ...floors, [kind]: highest(floors[kind], written) })
    return (keeper) => {
      if (keeper !== undefined) return void this.#kept.set(keeper, raised(this.#floorsOf(keeper)))
      this.invalidations += 1
      this.#acknowledged = raised(this.#acknowledged)
    }
  }

  /** Call this before a read begins, and the returned function with each value that it returns. */
  beginRead({
    description,
    reader,
    tags = [],
    allowStale = false,
    isRecheck = false,
  }: TaggedRead): (value: LoadedRows | undefined) => void {
    const [{ hard, soft }, loads] = [this.#floorsOf(reader), this.#loads]
    return (value) => {
      if (value === undefined) return
      if (value.load <= loads && !isRecheck) this.hits += 1
      const required = highest(hard, allowStale ? [] : soft)
      for (const tag of new Set([...value.tags, ...tags])) {
        const at = this.#tags.indexOf(tag)
        if ((value.revisions[at] ?? 0) >= (required[at] ?? 0)) continue
        this.violations.push(
          violation(
            `${description} returned revision ${value.revisions[at]} of ${tag}, but began after the invalidation for revision ${required[at]}: ${JSON.stringify(value)}`,
          ),
        )
      }
    }
  }

  #floorsOf(reader: object | undefined): Floors {
    const kept = this.#kept.get(reader)
    if (kept === undefined) return this.#acknowledged
    const { hard, soft } = this.#acknowledged
    return { hard: highest(hard, kept.hard), soft: highest(soft, kept.soft) }
  }
}

const highest = (one: Revisions, other: Revisions): Revisions =>
  one.map((revision, at) => Math.max(revision, other[at] ?? 0))
