// Records in the cluster when moments were known. A build may run without the cluster, so its pages have only a time, and need a moment
// from before that time (docs/internals/adapters.md, "Next.js").
//
// Serving the build's page until a process sees an invalidation would let a later process bring the old page back. Invalidations cannot
// store a time themselves, because older clients would not. The rule trusts clocks to within a minute, and takes an empty prefix for a new
// one.
import { type Cache, type Keyspace, type Moment, type Tagging, uncounted } from '@quorate/client'
import { tagStatePrefix } from '@quorate/protocol'

const KEY = 'moments'
const RECORD_INTERVAL_MS = 60_000
const RECORDS_MAX = 256
/** How far the clock of the machine that builds may be ahead of the clocks of the machines that serve. */
const CLOCK_SKEW_MS = 60_000

interface KnownMoment {
  readonly moment: Moment
  /** Every invalidation that began after this time is later than the moment. It is 0 for the scope's first moment. */
  readonly atMs: number
}

export class MomentHistory {
  readonly #cache: Cache
  /** Invariant: both fields of the records ascend, and all moments belong to one cluster. */
  readonly #records: Keyspace<KnownMoment[]>
  readonly #tagState: Keyspace<number>
  readonly #scope: Tagging
  #opening: Promise<void> | null = null
  #lastRecord: KnownMoment | null = null

  constructor(cache: Cache, prefix: string, scope: Tagging) {
    this.#cache = cache
    this.#records = cache.keyspace(prefix, { codec: 'json', tagScope: prefix })
    this.#tagState = cache.keyspace(tagStatePrefix(prefix), { codec: 'raw' })
    this.#scope = scope
  }

  /** Records the first moment of a new scope. Call it before any use of tags, which would create the scope. It never rejects. */
  open(): Promise<void> {
    if (this.#lastRecord !== null) return this.#opening ?? Promise.resolve()
    return (this.#opening ??= this.#recordFirstMoment().catch(() => void (this.#opening = null)))
  }

  /** Records in the background that the moment is known now. A lost record only makes `before` return an older moment. */
  add(moment: Moment): void {
    const [last, record] = [this.#lastRecord, { moment, atMs: Date.now() }]
    if (last !== null && !isWorthRecording(record, last)) return
    this.#lastRecord = record
    this.#records.update(KEY, (records = []) => withRecord(records, record)).catch(() => undefined)
  }

  /** Resolves with the latest recorded moment that precedes the time. `current` identifies the cluster. */
  async before(timeMs: number, current: Moment): Promise<Moment | undefined> {
    const records = (await uncounted(this.#cache, this.#records.get(KEY))) ?? []
    return records.findLast(
      ({ moment, atMs }) => atMs <= timeMs - CLOCK_SKEW_MS && isSameOrigin(moment, current),
    )?.moment
  }

  /** Every invalidation writes the scope's `head`, so a successful write with `ifAbsent` proves that there has been none. */
  async #recordFirstMoment(): Promise<void> {
    // With a history, a missing `head` was evicted, and says nothing.
    if ((await uncounted(this.#cache, this.#records.get(KEY))) !== undefined) return
    const { applied, version } = await this.#tagState.set('head', 0, { ifAbsent: true })
    if (!applied) return
    const moment = await this.#scope.moment()
    if (versionOf(moment) !== version) return
    await this.#records.update(KEY, (records = []) => [{ moment, atMs: 0 }, ...records])
  }
}

function withRecord(all: readonly KnownMoment[], record: KnownMoment): KnownMoment[] {
  // A restore can bring the records of another cluster.
  const records = all.filter(({ moment }) => isSameOrigin(moment, record.moment))
  const last = records.at(-1)
  if (last === undefined || isWorthRecording(record, last)) records.push(record)
  if (records.length <= RECORDS_MAX) return records
  return records.filter((_, at) => at % 2 === 0 || at > RECORDS_MAX / 2)
}

const isWorthRecording = (record: KnownMoment, last: KnownMoment): boolean =>
  record.moment > last.moment && record.atMs >= last.atMs + RECORD_INTERVAL_MS

/** A moment has the form `ORIGIN-VERSION`. */
const versionOf = (moment: Moment): number => Number(moment.split('-')[1])
const isSameOrigin = (one: Moment, other: Moment): boolean => one.split('-')[0] === other.split('-')[0]
