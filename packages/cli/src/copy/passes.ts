// The passes of `quorate copy` over one pair of databases (docs/guide/redis-copy.md, "Moving from Redis").
//
// A collection is read up to 1,000 members at a time, and fewer once they turn out to be large. A reply beyond the bound on memory is
// discarded, although the source has built it. A key is skipped if its smallest reply exceeds 64 MiB, or if `pagesOf` finds that it has
// changed. The comparison allows deadlines to differ by 2 s, and the delivery times of pending entries by 10 s. Redis 6 has no place for a
// stream's `entries-added` and `entries-read`.
import { KeyMap, KeySet, limits, mapKeyOf } from '@quorate/protocol'
import { kindOfKey } from './client-lock.ts'
import type { Database } from './database.ts'
import { KeyFilter } from './key-filter.ts'
import { forEachBatch, type KeyVisitor, visitKeys } from './key-reader.ts'
import type { PrefixSelection } from './key-selection.ts'
import { isLarge, MemberProgress } from './large-keys.ts'
import { checkFieldExpiry } from './member-expiry.ts'
import { isChangeError, isUnsupported } from './page.ts'
import { differenceOf, pagesOf } from './paged-key.ts'
import { bytesOf, KeyError, nullForKeyError } from './resp.ts'
import { compareSmall, type SmallValue, writeSmall } from './small-values.ts'
import { describeKeys, isExpiring, type SourceKey } from './source-key.ts'
import { bytesNeeded } from './target-checks.ts'
import { isTemporaryKey, withoutTemporarySuffix } from './temporary-key.ts'
import { writeKey } from './write-key.ts'

export interface DatabasePair {
  readonly source: Database
  readonly target: Database
}

export interface CopyOptions {
  readonly selection: PrefixSelection
  readonly isCheck: boolean
  /** Also true for a mirror. */
  readonly replaces: boolean
  readonly mirrors: boolean
}

export interface CopyCounts {
  /** The keys that were written, or that would be with `--check`. */
  copied: number
  /** The size of their names and data. */
  bytes: number
  /** The keys that the target already had. They are not written, but compared. With `--mirror`, those that were equal. */
  existing: number
  /** The keys that do not fit, or that could not be read or written. */
  skipped: number
  /** Those of the skipped keys that can never be copied as they are, such as a module's. The others have failed in this run. */
  unsupported: number
  /** The keys that the comparison found equal. */
  identical: number
  /** The keys that differ, or are missing in the target. */
  different: number
  /** The selected keys that only the target has, and that stay there. Without `--mirror` they are no failure. */
  onlyInTarget: number
  /** The keys that `--mirror` deleted from the target, or would delete with `--check`. */
  deleted: number
}

type Failure = 'skipped' | 'different'

export interface KeyFailure {
  readonly key: string
  readonly reason: string
  /** `changed` means that a program wrote the key while it was read. All kinds but `different` count as skipped. */
  readonly kind: 'unsupported' | 'failed' | 'changed' | 'different'
}

export interface PassObserver {
  readonly failed: (failure: KeyFailure) => void
  /** Present with `--follow`, which comes back to the keys that differ or change. Those then do not keep a mirror from deleting. */
  readonly follower?: {
    readonly hasChanged: (key: string) => boolean
    readonly sawStream: (key: string) => void
    /** If it returns true, the passes leave the key alone. */
    readonly postpones: (described: SourceKey) => boolean
  }
}

/** What an update has found at the source. */
export interface UpdatedKeys {
  /** The keys that the source has. The type is null if a key could not be described. */
  readonly types: ReadonlyMap<string, string | null>
  /** The hashes and large keys that needed no write. */
  readonly equal: ReadonlySet<string>
}

export const noCounts = (): CopyCounts => ({
  copied: 0,
  bytes: 0,
  existing: 0,
  skipped: 0,
  unsupported: 0,
  identical: 0,
  different: 0,
  onlyInTarget: 0,
  deleted: 0,
})

export function countFailure(counts: CopyCounts, { kind }: KeyFailure): void {
  counts[kind === 'different' ? kind : 'skipped'] += 1
  if (kind === 'unsupported') counts.unsupported += 1
}

/** Bounds the memory for names. Beyond it, a skipped key is reported again by the comparison. */
const SKIPPED_BYTES_MAX = 8_388_608
/** A report shows this much of a name that is too long for Quorate. */
const SHOWN_BYTES = 60

export const shortName = (key: string): string =>
  key.length > limits.keyBytes ? `${key.slice(0, SHOWN_BYTES)}...` : key

const IDLE_VISITOR: KeyVisitor = {
  small: async () => [],
  paged: async () => undefined,
  failed: () => undefined,
}

/** A reported key is rarely equal, unless one of its fields has expired. A large key is much faster to compare than to write. */
const isWorthComparing = (described: SourceKey): boolean => described.type === 'hash' || isLarge(described)

const skippedName = (database: number, key: string): string => `${database}:${mapKeyOf(bytesOf(key))}`

export class Passes {
  readonly counts: CopyCounts = noCounts()
  /** The numbers of the target's databases that get a list or stream without a deadline, which is probably a queue. */
  readonly databasesWithQueues: Set<number> = new Set()
  /** The keys that a mirror has seen in the source. Null with `--check`, because new keys of a running program would look unlisted. */
  readonly listed: KeyFilter | null
  /** The keys that all scans have listed and that the passes are done with. It only serves to show progress. */
  finishedKeys = 0
  readonly members: MemberProgress = new MemberProgress()
  /** True if a key was skipped, or could not be compared, because it changed meanwhile. */
  hasSeenWriter = false
  /** With `--check`, the memory for the keys that the target would then hold, except those that it keeps without `--replace`. */
  neededBytes = 0
  /** With `--check`, the memory for the keys that the target lacks. A key that is overwritten frees about as much as it takes. */
  addedBytes = 0
  readonly #options: CopyOptions
  readonly #observer: PassObserver
  /** The keys that a mirror has not found equal in its first pass. Null exactly if `listed` is. */
  readonly #unequal: KeyFilter | null
  /** By `skippedName`. */
  readonly #skipped = new Set<string>()
  #skippedBytes = 0

  constructor(options: CopyOptions, observer: PassObserver) {
    this.#options = options
    this.#observer = observer
    const remembers = options.mirrors && !options.isCheck
    this.listed = remembers ? new KeyFilter() : null
    this.#unequal = remembers ? new KeyFilter() : null
  }

  /** Reads everything that `copy` would write, and compares the keys that it would leave alone. */
  check(pair: DatabasePair): Promise<void> {
    const { replaces, mirrors } = this.#options
    return this.#forEachBatch(pair, async (keys) => {
      // Asked even with --replace, because the target's error reveals a name that it does not accept.
      const [present, absent] = await this.#splitByPresence(pair, keys)
      await this.#measure(pair, absent, (described, bytes) => {
        this.#countCopied(pair, described, bytes)
        this.addedBytes += bytesNeeded(1, described.key.length + bytes)
      })
      if (!replaces)
        return this.#visit(pair, await this.#countExisting(pair, present), this.#comparer(pair, 'skipped'))
      const equal = new KeySet<string>()
      if (mirrors) await this.#visit(pair, present, this.#unlessEqual(pair, equal, IDLE_VISITOR))
      const answers = await Promise.all(present.map((key) => this.#mayReplace(pair, key)))
      const unlocked = present.filter((_, at) => answers[at] !== null)
      return this.#measure(pair, unlocked, (described, bytes) => {
        if (equal.has(described.key)) this.counts.existing += 1
        else this.#countCopied(pair, described, bytes)
      })
    })
  }

  /** `isTargetEmpty` only saves questions. A write that must not replace a key is conditional, which protects a key that appears later. */
  copy(pair: DatabasePair, isTargetEmpty: boolean): Promise<void> {
    const { replaces, mirrors } = this.#options
    return this.#forEachBatch(pair, async (keys) => {
      if (mirrors) return this.#mirror(pair, keys, isTargetEmpty)
      if (replaces || isTargetEmpty) return this.#visit(pair, keys, this.#writer(pair, replaces))
      const [present, absent] = await this.#splitByPresence(pair, keys)
      await Promise.all([
        this.#countExisting(pair, present),
        this.#visit(pair, absent, this.#writer(pair, false)),
      ])
    })
  }

  async #mirror(pair: DatabasePair, keys: readonly string[], isTargetEmpty: boolean): Promise<void> {
    const equal = new KeySet<string>()
    // A database that looks empty may hold locks, and a conditional write spares them without a question for each key.
    const writer = this.#writer(pair, !(isTargetEmpty && pair.target.isQuorate))
    await this.#visit(pair, keys, isTargetEmpty ? writer : this.#unlessEqual(pair, equal, writer))
    this.counts.existing += equal.size
    for (const key of keys) {
      this.listed?.add(pair.source.number, key)
      if (!equal.has(key)) this.#unequal?.add(pair.source.number, key)
    }
  }

  /** A mirror does not read a key again that it has just found equal, and only asks whether a later write has evicted it. */
  compare(pair: DatabasePair): Promise<void> {
    const { number } = pair.source
    const wasEqual = (key: string): boolean =>
      this.listed?.mayHave(number, key) === true && this.#unequal?.mayHave(number, key) === false
    return this.#forEachBatch(pair, async (all) => {
      const [equal, others]: [string[], string[]] = [[], []]
      for (const key of all)
        if (this.#skipped.size === 0 || !this.#skipped.has(skippedName(number, key)))
          (wasEqual(key) ? equal : others).push(key)
      for (const [at, exists] of (await pair.target.exist(equal)).entries()) {
        if (exists === true) this.counts.identical += 1
        else others.push(equal[at] ?? '')
      }
      for (const key of others) {
        this.listed?.add(number, key)
        this.#unequal?.add(number, key)
      }
      await this.#visit(pair, others, this.#comparer(pair, 'different'))
    })
  }

  /** Writes the keys that the source has, and compares them. A small value is read only once for both. */
  async update(pair: DatabasePair, keys: readonly string[]): Promise<UpdatedKeys> {
    const [types, equal] = [new KeyMap<string, string | null>(), new KeySet<string>()]
    const [writer, comparer] = [this.#writer(pair, true), this.#comparer(pair, 'different')]
    const both: KeyVisitor = {
      found: ({ key, type }) => types.set(key, type),
      small: (values) => writer.small(values).then(() => comparer.small(values)),
      paged: (described) => writer.paged(described).then(() => comparer.paged(described)),
      failed: (key, error) => {
        if (!types.has(key)) types.set(key, null)
        writer.failed(key, error)
      },
    }
    await this.#visit(pair, keys, this.#unlessEqual(pair, equal, both, isWorthComparing))
    return { types, equal }
  }

  /** Returns true if the scans of a mirror have certainly missed a key that the source had all along. */
  wasLeftOut(database: number, key: string): boolean {
    return this.listed?.mayHave(database, key) === false && this.#observer.follower?.hasChanged(key) !== true
  }

  async #forEachBatch(
    { source, target }: DatabasePair,
    work: (keys: string[]) => Promise<void>,
  ): Promise<void> {
    await source.openForBulk()
    await target.openForBulk()
    await forEachBatch(source.scan(this.#options.selection), async (keys) => {
      await work(keys.filter((key) => !isTemporaryKey(key)))
      this.finishedKeys += keys.length
    })
  }

  #visit({ source }: DatabasePair, keys: readonly string[], visitor: KeyVisitor): Promise<void> {
    const { follower } = this.#observer
    const paged = async (described: SourceKey): Promise<void> => {
      if (described.type === 'stream') follower?.sawStream(described.key)
      if (follower?.postpones(described) !== true) await visitor.paged(described)
    }
    return visitKeys(source, keys, { ...visitor, paged })
  }

  /** Skips the keys that the target does not accept. */
  async #splitByPresence(pair: DatabasePair, keys: string[]): Promise<[present: string[], absent: string[]]> {
    const answers = await pair.target.exist(keys)
    for (const [at, answer] of answers.entries())
      if (answer instanceof KeyError) this.failed(pair, keys[at] ?? '', 'skipped', answer)
    return [keys.filter((_, at) => answers[at] === true), keys.filter((_, at) => answers[at] === false)]
  }

  /** Counts the keys that stay as the target has them, and skips those that could not have been copied. Resolves with the former. */
  async #countExisting(pair: DatabasePair, keys: readonly string[]): Promise<string[]> {
    const described = await describeKeys(pair.source, keys, (key, error) =>
      this.failed(pair, key, 'skipped', error),
    )
    this.counts.existing += described.length
    return described.map(({ key }) => key)
  }

  #sparesLocks({ target }: DatabasePair): boolean {
    return this.#options.mirrors && target.isQuorate
  }

  /**
   * A mirror must not overwrite a lock, so it skips such a key, and this resolves with null. It resolves with false for a missing key,
   * because a client may lock that before the write.
   */
  async #mayReplace(pair: DatabasePair, key: string): Promise<boolean | null> {
    if (!this.#sparesLocks(pair)) return true
    try {
      const kind = await kindOfKey(pair.target, key)
      if (kind === 'lock') throw new KeyError("the target has a lock of Quorate's client with this name")
      return kind === 'data'
    } catch (error) {
      if (!(error instanceof KeyError)) throw error
      this.failed(pair, key, 'skipped', error)
      return null
    }
  }

  /** Adds the keys that the target has already to `equal`, and leaves the others to `next`. A key that fails is not equal. */
  #unlessEqual(
    pair: DatabasePair,
    equal: Set<string>,
    next: KeyVisitor,
    mayBeEqual: (described: SourceKey) => boolean = () => true,
  ): KeyVisitor {
    const add = (described: SourceKey): void => {
      equal.add(described.key)
      this.#noteQueue(pair, described)
    }
    const isEqual = async (described: SourceKey): Promise<boolean> =>
      mayBeEqual(described) && (await this.#differenceOf(pair, described)) === null
    return {
      ...next,
      small: async (values) => {
        const compared = values.filter(({ described }) => mayBeEqual(described))
        const areEqual = await compareSmall(compared, pair.target)
        for (const [at, { described }] of compared.entries()) if (areEqual[at] === true) add(described)
        return next.small(values.filter(({ described }) => !equal.has(described.key)))
      },
      paged: async (described) => {
        if ((await isEqual(described).catch(nullForKeyError)) === true) add(described)
        else await next.paged(described)
      },
    }
  }

  #differenceOf({ target }: DatabasePair, described: SourceKey): Promise<string | null> {
    return this.members.track(described, (tracked) => differenceOf(tracked, target))
  }

  /** A key that cannot be read counts as `failure`. */
  #comparer(pair: DatabasePair, failure: Failure): KeyVisitor {
    return {
      small: async (values) => {
        const areEqual = await compareSmall(values, pair.target)
        // Comparing in pages tells what differs.
        const others = values.filter((_, at) => areEqual[at] !== true)
        this.counts.identical += values.length - others.length
        return others.map(({ described }) => described)
      },
      paged: async (described) => {
        const difference = await this.#differenceOf(pair, described)
        if (difference === null) this.counts.identical += 1
        else if (!isExpiring(described.deadline, described.source))
          this.#fail(pair, described.key, 'different', difference)
      },
      failed: (key, error) => this.failed(pair, key, failure, error),
    }
  }

  #writer(pair: DatabasePair, replaces: boolean): KeyVisitor {
    const count = (described: SourceKey, bytes: number | null): void => {
      if (bytes === null) this.counts.existing += 1
      else this.#countCopied(pair, described, bytes)
    }
    const writeAll = async (values: readonly SmallValue[], overwrites: boolean): Promise<void> => {
      const results = await writeSmall(values, pair.target, overwrites)
      for (const [at, { described, bytes }] of values.entries()) {
        const result = results[at]
        if (!(result instanceof KeyError)) count(described, result === true ? bytes : null)
        else if (!isExpiring(described.deadline, described.source))
          this.failed(pair, described.key, 'skipped', result)
      }
    }
    return {
      small: async (values) => {
        if (!replaces || !this.#sparesLocks(pair)) await writeAll(values, replaces)
        else {
          const answers = await Promise.all(
            values.map(({ described }) => this.#mayReplace(pair, described.key)),
          )
          await Promise.all(
            [true, false].map((one) =>
              writeAll(
                values.filter((_, at) => answers[at] === one),
                one,
              ),
            ),
          )
        }
        return []
      },
      paged: async (described) => {
        const overwrites = replaces && (await this.#mayReplace(pair, described.key))
        if (overwrites === null) return
        count(described, await this.members.track(described, (one) => writeKey(one, pair.target, overwrites)))
      },
      failed: (key, error) => this.failed(pair, key, 'skipped', error),
    }
  }

  #measure(
    pair: DatabasePair,
    keys: readonly string[],
    measured: (described: SourceKey, bytes: number) => void,
  ): Promise<void> {
    const add = (described: SourceKey, bytes: number): void => {
      this.neededBytes += bytesNeeded(1, described.key.length + bytes)
      measured(described, bytes)
    }
    const addPages = async (described: SourceKey): Promise<void> => {
      let bytes = 0
      try {
        for await (const page of pagesOf(described)) {
          await checkFieldExpiry(page, pair.target.nodeOf(described.key), described.key)
          bytes += page.bytes
        }
      } catch (error) {
        if (!(error instanceof KeyError && isChangeError(error))) throw error
      }
      add(described, bytes)
    }
    return this.#visit(pair, keys, {
      small: async (values) => {
        for (const { described, bytes } of values) add(described, bytes)
        return []
      },
      paged: (described) => this.members.track(described, addPages),
      failed: (key, error) => this.failed(pair, key, 'skipped', error),
    })
  }

  #countCopied(pair: DatabasePair, described: SourceKey, bytes: number): void {
    this.counts.copied += 1
    this.counts.bytes += described.key.length + bytes
    this.#noteQueue(pair, described)
  }

  #noteQueue({ target }: DatabasePair, { type, deadline }: SourceKey): void {
    if (deadline === null && (type === 'list' || type === 'stream'))
      this.databasesWithQueues.add(target.number)
  }

  failed(pair: DatabasePair, key: string, failure: Failure, error: KeyError): void {
    // A check runs beside the programs, so a key that changes meanwhile is no finding.
    if (isChangeError(error) && this.#options.isCheck) return
    this.hasSeenWriter ||= isChangeError(error)
    const cause = isChangeError(error) ? 'changed' : isUnsupported(error) ? 'unsupported' : 'failed'
    const reason = bytesOf(withoutTemporarySuffix(error.message)).toString()
    this.#fail(pair, key, failure === 'skipped' ? cause : failure, reason)
  }

  #fail({ source }: DatabasePair, key: string, kind: KeyFailure['kind'], reason: string): void {
    const failure = { key, kind, reason: `${reason} (database ${source.number})` }
    const mayPass = kind === 'changed' || kind === 'different'
    if (!mayPass || this.#observer.follower === undefined) countFailure(this.counts, failure)
    this.#observer.failed(failure)
    if (kind === 'different' || this.#skippedBytes > SKIPPED_BYTES_MAX) return
    const name = skippedName(source.number, key)
    this.#skipped.add(name)
    this.#skippedBytes += name.length
  }
}
