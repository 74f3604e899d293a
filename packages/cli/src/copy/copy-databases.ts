// Chooses the databases of a copy, and runs the passes over them.
import { DATABASES } from '@quorate/commands'
import type { CallOptions } from '../context.ts'
import { HintedError, UsageError } from '../exit-code.ts'
import { Database, type KeySelection, NoSuchDatabaseError } from './database.ts'
import type { DatabasePair, Passes } from './passes.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import {
  bytesNeeded,
  evictsAnyKey,
  lackOfMemory,
  lackOfQuota,
  mayCrossSlots,
  missingCommands,
  type UsedCommand,
  usedCommands,
} from './target-checks.ts'

/** The default number of databases in Redis. */
const REDIS_DATABASES = 16

export interface Mapping {
  readonly from: number
  readonly to: number
}

export interface Ends {
  readonly from: RedisUrl
  readonly to: RedisUrl
  readonly call: CallOptions
}

export interface CheckFindings {
  /** With `--check`, the commands in the source's statistics that the target lacks. Null if no statistics were read. */
  readonly missingCommands: readonly UsedCommand[] | null
  /** With `--check`, the limits on memory that the keys exceed. */
  readonly exceededLimits: readonly string[]
}

/** Returns the databases that the flags or the URLs name, or null for all databases. */
export function namedMappings({ from, to }: Ends, given: readonly Mapping[]): readonly Mapping[] | null {
  const isInUrl = from.database !== null || to.database !== null
  if (isInUrl && given.length > 0) throw new UsageError('name databases in the URLs or with --db, not both')
  const mappings = isInUrl ? [{ from: from.database ?? 0, to: to.database ?? from.database ?? 0 }] : given
  if (new Set(mappings.map((one) => one.to)).size < mappings.length)
    throw new UsageError('--db names a database of the target twice')
  const isCircular =
    mappings.length === 0 || mappings.some((one) => mappings.some((other) => other.to === one.from))
  if (isCircular && formatAddress(from) === formatAddress(to))
    throw new UsageError('FROM and TO are the same database')
  return mappings.length === 0 ? null : mappings
}

const numbersBelow = (length: number): number[] => Array.from({ length }, (_, at) => at)

export class DatabaseCopy {
  readonly #ends: Ends
  readonly #passes: Passes
  readonly warnings: string[] = []
  mappings: readonly Mapping[] = []
  phase: 'connecting' | 'checking' | 'copying' | 'comparing' = 'connecting'

  constructor(ends: Ends, passes: Passes) {
    this.#ends = ends
    this.#passes = passes
  }

  /** Chooses the databases and opens each once, so that a wrong number fails before anything is written. */
  async prepare(named: readonly Mapping[] | null, selection: KeySelection): Promise<void> {
    let areGuessed = false
    const candidates = await this.#withPair(named?.[0] ?? { from: 0, to: 0 }, async ({ source, target }) => {
      this.#checkServers({ source, target })
      areGuessed = !source.hasFullInfo && named === null
      if (areGuessed) return numbersBelow(REDIS_DATABASES)
      const listed = source.infos.flatMap((info) => [...info.keys()].filter((name) => /^db\d+$/.test(name)))
      const numbers = [...new Set(listed.map((name) => Number(name.slice(2))))]
      if (!source.isQuorate || named !== null) return numbers
      // Quorate's INFO may list all keys under db0, for example for a token with a prefix. Standalone mode has half the databases.
      return numbersBelow(source.isSharded ? DATABASES : DATABASES / 2)
    })
    const used: Mapping[] = []
    for (const from of candidates.toSorted((one, other) => one - other))
      if (named === null) {
        if (await this.#hasKeys(from, selection, areGuessed)) used.push({ from, to: from })
      } else if (!named.some((one) => one.from === from))
        this.warnings.push(`database ${from} of the source has keys, and is left out`)
    this.mappings = named ?? used
    await this.#forEachPair(async (pair) => {
      this.#refuseMerge(pair.target)
      this.#warnOfNativeEntries(pair)
    })
  }

  #checkServers({ source, target }: DatabasePair): void {
    if (target.isReplica)
      throw new HintedError(
        `the target ${formatAddress(this.#ends.to)} is a replica`,
        'name its primary as TO',
      )
    if (source.field('master_link_status') === 'down')
      this.warnings.push(
        'the source is a replica without a link to its primary, so its keys may be old or missing',
      )
    if (!source.hasFullInfo)
      this.warnings.push(
        `the source refuses INFO, so databases above ${REDIS_DATABASES - 1} are copied only with --db`,
      )
    if (Number(source.field('number_of_functions')) > 0)
      this.warnings.push('the source has functions, which are not copied; Quorate runs only Lua scripts')
  }

  /** In standalone mode, the numbers 0 and 16 name one database, and so do 1 and 17. */
  #refuseMerge({ isQuorate, isSharded, number }: Database): void {
    const alias = number + DATABASES / 2
    if (isQuorate && !isSharded && this.mappings.some(({ to }) => to === alias))
      throw new HintedError(
        `the target is in standalone mode, where ${number} and ${alias} are the same database`,
        'give each database its own number below 16 with --db',
      )
  }

  /** The comparison cannot find this change, because it reads both ends as Redis clients do. */
  #warnOfNativeEntries({ source, target }: DatabasePair): void {
    if (source.isSharedWithClient && target.isSharedWithClient)
      this.warnings.push(
        "objects and tagged entries of Quorate's client arrive as strings or bytes; to keep them, use quorate backup and quorate restore",
      )
  }

  async check(): Promise<CheckFindings> {
    this.phase = 'checking'
    const { counts } = this.#passes
    const neededSoFar = (): number => bytesNeeded(counts.copied, counts.bytes)
    const first = this.mappings[0] ?? { from: 0, to: 0 }
    // The statistics are read first, because the check's own commands enter them.
    const used = await this.#withPair(first, ({ source }) => usedCommands(source))
    if (used === null) this.warnings.push('the source has no statistics of commands, so none were checked')
    const lacks: (string | null)[] = []
    await this.#forEachPair(async (pair) => {
      const before = neededSoFar()
      await this.#passes.check(pair)
      lacks.push(lackOfQuota(pair.target, neededSoFar() - before))
      if (pair.target.isQuorate && mayCrossSlots(used ?? [], pair.source, pair.target))
        this.warnings.push(
          `the source runs scripts or commands on several keys, which may fail with CROSSSLOT in database ${pair.target.number} of the target; run "quorate redis --standalone on" before the copy`,
        )
      this.#warnOfEviction(pair)
    })
    return this.#withPair(first, async ({ target }) => {
      if (!target.hasFullInfo) this.warnings.push('the target refuses INFO, so its memory was not checked')
      return {
        missingCommands: used === null ? null : await missingCommands(used, target),
        exceededLimits: [...lacks, lackOfMemory(target, neededSoFar())].filter((lack) => lack !== null),
      }
    })
  }

  async copy(): Promise<void> {
    this.phase = 'copying'
    const emptyTargets = new Set<number>()
    await this.#forEachPair(async (pair) => {
      if (await pair.target.isEmpty()) emptyTargets.add(pair.target.number)
      await this.#passes.copy(pair, emptyTargets.has(pair.target.number))
      this.#warnOfEviction(pair)
    })
    // The comparison begins after the last write, because a write to one database can evict keys of another.
    this.phase = 'comparing'
    await this.#forEachPair(async (pair) => {
      if (!emptyTargets.has(pair.target.number)) await this.#passes.sweep(pair)
      await this.#passes.compare(pair)
    })
  }

  #warnOfEviction({ target }: DatabasePair): void {
    if (this.#passes.databasesWithQueues.has(target.number) && evictsAnyKey(target))
      this.warnings.push(
        `database ${target.number} of the target may evict its lists and streams; queues need a database that never evicts`,
      )
  }

  /** If the number is a guess, the source may lack the database. */
  async #hasKeys(number: number, selection: KeySelection, isGuess: boolean): Promise<boolean> {
    let source: Database | undefined
    try {
      source = await Database.open(this.#ends.from, number, this.#ends.call)
      // In Quorate, a scan of an empty database still visits every slot.
      return !(await source.isEmpty()) && (await source.scan(selection).next()).done !== true
    } catch (error) {
      if (isGuess && error instanceof NoSuchDatabaseError) return false
      throw error
    } finally {
      source?.close()
    }
  }

  async #forEachPair(work: (pair: DatabasePair) => Promise<void>): Promise<void> {
    for (const mapping of this.mappings) await this.#withPair(mapping, work)
  }

  async #withPair<Result>(mapping: Mapping, work: (pair: DatabasePair) => Promise<Result>): Promise<Result> {
    const { from, to, call } = this.#ends
    const source = await Database.open(from, mapping.from, call)
    let target: Database | undefined
    try {
      target = await Database.open(to, mapping.to, call)
      return await work({ source, target })
    } finally {
      source.close()
      target?.close()
    }
  }
}
