// Records in the cluster when moments were known. A build may run without the cluster, so its pages have only a time, and need a moment
// from before that time (docs/internals/adapters.md, "Next.js").
//
// Serving the build's page until a process sees an invalidation would let a later process bring the old page back. Invalidations cannot
// store a time themselves, because older clients would not. The rule trusts clocks to within a minute. An empty prefix has no moment for
// any build, because it may have lost its invalidations with its keys.
import { type Cache, FOR_ADAPTER, type Keyspace, type Moment, uncounted } from '@quorate/client'
import { AS_PLAIN } from '@quorate/protocol'

const KEY = 'moments'
const RECORD_INTERVAL_MS = 60_000
const RECORDS_MAX = 256
/** How far the clock of the machine that builds may be ahead of the clocks of the machines that serve. */
const CLOCK_SKEW_MS = 60_000

interface KnownMoment {
  readonly moment: Moment
  /** Every invalidation that began after this time is later than the moment. */
  readonly atMs: number
}

export class MomentHistory {
  readonly #cache: Cache
  /** Invariant: both fields of the records ascend, and all moments belong to one cluster. */
  readonly #records: Keyspace<KnownMoment[]>
  #lastRecord: KnownMoment | null = null

  constructor(cache: Cache, prefix: string) {
    this.#cache = cache
    this.#records = cache.keyspace(prefix, { ...FOR_ADAPTER, codec: 'json', tagScope: prefix })
  }

  /** Records in the background that the moment is known now. A lost record only makes `before` return an older moment. */
  add(moment: Moment): void {
    const [last, record] = [this.#lastRecord, { moment, atMs: Date.now() }]
    if (last !== null && !isWorthRecording(record, last)) return
    this.#lastRecord = record
    this.#records.update(KEY, (records = []) => withRecord(records, record), AS_PLAIN).catch(() => undefined)
  }

  /** Resolves with the latest recorded moment that precedes the time. `current` identifies the cluster. */
  async before(timeMs: number, current: Moment): Promise<Moment | undefined> {
    const records = (await uncounted(this.#cache, this.#records.get(KEY))) ?? []
    // A stored record of 0.11.0 may have the time 0, for the first moment of an empty prefix.
    return records.findLast(
      ({ moment, atMs }) => atMs > 0 && atMs <= timeMs - CLOCK_SKEW_MS && isSameOrigin(moment, current),
    )?.moment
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
const isSameOrigin = (one: Moment, other: Moment): boolean => one.split('-')[0] === other.split('-')[0]
