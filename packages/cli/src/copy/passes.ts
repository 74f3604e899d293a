// The passes of `quorate copy` over one pair of databases (docs/guide/from-redis.md, "Moving from Redis").
import { limits } from '@quorate/protocol'
import { Semaphore } from './semaphore.ts'
import type { Database, KeySelection } from './database.ts'
import { bytesOf, KeyError, nullForKeyError } from './resp.ts'
import {
  describeKey,
  differenceOf,
  isExpiring,
  pagesOf,
  type SourceKey,
  typeAndDeadline,
} from './source-key.ts'
import { isTemporaryKey, withoutTemporarySuffix } from './temporary-key.ts'
import { writeKey } from './write-key.ts'

export interface DatabasePair {
  readonly source: Database
  readonly target: Database
}

export interface CopyCounts {
  /** The keys that were written, or that would be with `--check`. */
  copied: number
  /** The size of their names and data. */
  bytes: number
  /** The keys that the target already had. They are not written, but compared. */
  existing: number
  /** The keys that do not fit, or that could not be read or written. */
  skipped: number
  /** The keys that the comparison found equal. */
  identical: number
  /** The keys that differ, or are missing in the target. */
  different: number
  /** The selected keys that only the target has. They stay, and are no failure. */
  onlyInTarget: number
}

/** Enough to fill the pipelines while a commit is under way. */
const KEYS_IN_FLIGHT = 512
const BYTES_IN_FLIGHT = 8_388_608
/** Bounds the memory for names. Beyond it, a skipped key is reported again by the comparison. */
const SKIPPED_BYTES_MAX = 8_388_608
/** A report shows this much of a name that is too long for Quorate. */
const SHOWN_BYTES = 60

export class Passes {
  readonly counts: CopyCounts = {
    copied: 0,
    bytes: 0,
    existing: 0,
    skipped: 0,
    identical: 0,
    different: 0,
    onlyInTarget: 0,
  }
  /** The numbers of the target's databases that get a list or stream without a deadline, which is probably a queue. */
  readonly databasesWithQueues: Set<number> = new Set()
  readonly #selection: KeySelection
  readonly #replaces: boolean
  readonly #report: (key: string, reason: string) => void
  readonly #budget = new Semaphore(BYTES_IN_FLIGHT)
  /** As `database:key`. */
  readonly #skipped = new Set<string>()
  #skippedBytes = 0

  constructor(selection: KeySelection, replaces: boolean, report: (key: string, reason: string) => void) {
    this.#selection = selection
    this.#replaces = replaces
    this.#report = report
  }

  /** Reads everything that `copy` would write, and compares the keys that it would leave alone. */
  check(pair: DatabasePair): Promise<void> {
    return this.#forEachSourceKey(pair, 'skipped', async (key) => {
      // Asked even with --replace, because the target's error reveals a name that it does not accept.
      if ((await exists(pair.target, key)) && !this.#replaces) {
        this.counts.existing += 1
        return this.#compareKey(pair, key)
      }
      return this.#withKey(pair, key, async (described) => {
        let bytes = 0
        for await (const page of pagesOf(described)) bytes += page.bytes
        this.#countCopied(pair, described, bytes)
      })
    })
  }

  /** `isTargetEmpty` only saves a question for each key. RENAMENX protects a key that appears later. */
  copy(pair: DatabasePair, isTargetEmpty: boolean): Promise<void> {
    return this.#forEachSourceKey(pair, 'skipped', (key) =>
      this.#withKey(pair, key, async (described) => {
        const isKept = !this.#replaces && !isTargetEmpty && (await exists(pair.target, key))
        const bytes = isKept ? null : await writeKey(described, pair.target, this.#replaces)
        if (bytes === null) this.counts.existing += 1
        else this.#countCopied(pair, described, bytes)
      }),
    )
  }

  compare(pair: DatabasePair): Promise<void> {
    return this.#forEachSourceKey(pair, 'different', async (key) => {
      if (!this.#skipped.has(`${pair.source.number}:${key}`)) await this.#compareKey(pair, key)
    })
  }

  /** Deletes the temporary keys of interrupted copies, and counts the keys that the source lacks. */
  sweep(pair: DatabasePair): Promise<void> {
    const { target } = pair
    const { prefixes, excepted } = this.#selection
    return forEach(target.scan({ prefixes, excepted: [] }), async (key) => {
      // An error for one key must not prevent the comparison. A temporary key that stays expires by itself.
      if (isTemporaryKey(key)) await target.nodeOf(key).send(['DEL', key]).catch(nullForKeyError)
      else if (excepted.some((prefix) => key.startsWith(prefix))) return
      else if (await isOnlyInTarget(pair, key)) this.counts.onlyInTarget += 1
    })
  }

  #compareKey(pair: DatabasePair, key: string): Promise<void> {
    return this.#withKey(pair, key, async (described) => {
      const difference = await differenceOf(described, pair.target)
      if (difference === null) this.counts.identical += 1
      else if (!isExpiring(described.deadline)) this.#fail(pair, key, 'different', difference)
    })
  }

  #forEachSourceKey(
    pair: DatabasePair,
    failure: 'skipped' | 'different',
    work: (key: string) => Promise<void>,
  ): Promise<void> {
    return forEach(pair.source.scan(this.#selection), async (key) => {
      try {
        if (!isTemporaryKey(key)) await work(key)
      } catch (error) {
        if (!(error instanceof KeyError)) throw error
        this.#fail(pair, key, failure, bytesOf(withoutTemporarySuffix(error.message)).toString())
      }
    })
  }

  /** Runs `work` within the memory budget. A key that is gone or expires meanwhile is no failure. */
  async #withKey(pair: DatabasePair, key: string, work: (key: SourceKey) => Promise<void>): Promise<void> {
    const described = await describeKey(pair.source, key)
    if (described === null) return
    try {
      await this.#budget.run(described.pageBytes, () => work(described))
    } catch (error) {
      if (!(error instanceof KeyError && isExpiring(described.deadline))) throw error
    }
  }

  #countCopied({ target }: DatabasePair, { key, type, deadline }: SourceKey, bytes: number): void {
    this.counts.copied += 1
    this.counts.bytes += key.length + bytes
    if (deadline === null && (type === 'list' || type === 'stream'))
      this.databasesWithQueues.add(target.number)
  }

  #fail({ source }: DatabasePair, key: string, failure: 'skipped' | 'different', reason: string): void {
    this.counts[failure] += 1
    this.#report(
      key.length > limits.keyBytes ? `${key.slice(0, SHOWN_BYTES)}...` : key,
      `${reason} (database ${source.number})`,
    )
    if (failure !== 'skipped' || this.#skippedBytes > SKIPPED_BYTES_MAX) return
    this.#skipped.add(`${source.number}:${key}`)
    this.#skippedBytes += key.length + 1
  }
}

const exists = async (database: Database, key: string): Promise<boolean> =>
  (await database.nodeOf(key).send(['EXISTS', key])) !== '0'

/** A key that has just expired at the source does not count, although the target may still have it. */
async function isOnlyInTarget({ source, target }: DatabasePair, key: string): Promise<boolean> {
  // A server cannot have a key whose name it refuses.
  if ((await exists(source, key).catch(nullForKeyError)) === true) return false
  const [type, deadline = null] = (await typeAndDeadline(target, key).catch(nullForKeyError)) ?? []
  return type !== 'none' && !isExpiring(deadline)
}

async function forEach(keys: AsyncGenerator<string>, work: (key: string) => Promise<void>): Promise<void> {
  const worker = async (): Promise<void> => {
    for await (const key of keys) await work(key)
  }
  await Promise.all(Array.from({ length: KEYS_IN_FLIGHT }, worker))
}
