// Chooses the databases of a copy, and runs the passes over them.
import { HintedError, UsageError } from '../exit-code.ts'
import { Database, type OpeningOptions, ScanError } from './database.ts'
import { checkDistinct } from './distinct-databases.ts'
import { ASKED_DATABASES_MAX, findDatabases } from './find-databases.ts'
import { ALL_KEYS } from './key-selection.ts'
import type { CopyOptions, DatabasePair, Passes } from './passes.ts'
import type { CopyProgressStep } from './progress-line.ts'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { Sweep } from './sweep.ts'
import {
  checkClocks,
  evictsAnyKey,
  hasFunctions,
  hasQuota,
  lackOfMemory,
  lackOfQuota,
  mayCrossSlots,
  missingCommands,
  tellsMemory,
  type UsedCommand,
  usedCommands,
} from './target-checks.ts'

export interface Mapping {
  readonly from: number
  readonly to: number
}

export interface Ends {
  readonly from: RedisUrl
  readonly to: RedisUrl
  readonly call: OpeningOptions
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

const sameNumber = (number: number): Mapping => ({ from: number, to: number })

export class DatabaseCopy {
  #ends: Ends
  readonly #options: CopyOptions
  readonly #passes: Passes
  readonly warnings: string[] = []
  readonly sweep: Sweep
  mappings: readonly Mapping[] = []
  /** In a copy of all databases, those that have selected keys only in the target. Their keys at the source may have gone since an earlier copy. */
  #onlyInTarget: readonly Mapping[] = []
  step: CopyProgressStep = { name: 'connecting', startedAt: 0, keysBefore: 0, keys: 0 }
  /** The servers' counts of the keys in all chosen databases. */
  #sourceKeys = 0

  constructor(ends: Ends, options: CopyOptions, passes: Passes) {
    this.#ends = ends
    this.#options = options
    this.#passes = passes
    this.sweep = new Sweep(options, passes, this.warnings)
  }

  /** Chooses the databases and opens each once, so that a wrong number fails before anything is written. */
  async prepare(named: readonly Mapping[] | null): Promise<void> {
    await this.#withPair(named?.[0] ?? { from: 0, to: 0 }, async (pair) => {
      this.#ends = { ...this.#ends, call: { ...this.#ends.call, waitsForServer: true } }
      await this.#checkServers(pair)
      if (named === null) await this.#chooseDatabases(pair)
      else await this.#warnOfOtherDatabases(pair.source, named)
    })
    this.mappings = named ?? this.mappings
    await this.#forEachPair(async (pair) => {
      this.#warnOfNativeEntries(pair)
      this.#sourceKeys += await pair.source.size()
    })
  }

  #begin(name: CopyProgressStep['name']): void {
    const { prefixes, excepted } = this.#options.selection
    const keys = prefixes.length + excepted.length === 0 ? this.#sourceKeys : 0
    this.step = { name, startedAt: performance.now(), keysBefore: this.#passes.finishedKeys, keys }
  }

  async #chooseDatabases({ source, target }: DatabasePair): Promise<void> {
    const { selection } = this.#options
    const { withKeys, empty, mayHaveMore } = await findDatabases(source, selection)
    this.mappings = withKeys.map(sameNumber)
    if (mayHaveMore)
      this.warnings.push(
        `the source does not list its databases, so those above ${ASKED_DATABASES_MAX - 1} are copied only with --db`,
      )
    const inTarget = await findDatabases(target, selection).catch((error: unknown) =>
      this.#nullIfUnlisted(error),
    )
    this.#onlyInTarget = (inTarget?.withKeys ?? []).filter((number) => empty.includes(number)).map(sameNumber)
  }

  async #warnOfOtherDatabases(source: Database, named: readonly Mapping[]): Promise<void> {
    const found = await findDatabases(source, ALL_KEYS).catch((error: unknown) => {
      // A token or an ACL may allow only what the user has named.
      if (error instanceof ScanError) return null
      throw error
    })
    for (const number of found?.withKeys ?? [])
      if (!named.some(({ from }) => from === number))
        this.warnings.push(`database ${number} of the source has keys, and is left out`)
  }

  /** Only a mirror needs a target that lists its keys. */
  #nullIfUnlisted(error: unknown): null {
    if (error instanceof ScanError && !this.#options.mirrors) return null
    throw error
  }

  async #checkServers({ source, target }: DatabasePair): Promise<void> {
    if (target.isReplica)
      throw new HintedError(
        `the target ${formatAddress(this.#ends.to)} is a replica`,
        'name its primary as TO',
      )
    if (target.writeRefusal !== null && this.#options.isCheck)
      this.warnings.push(`the target refuses writes: ${target.writeRefusal.message}`)
    else if (target.writeRefusal !== null)
      throw new HintedError(
        `the target ${formatAddress(this.#ends.to)} refuses writes: ${target.writeRefusal.message}`,
        "make room on the server's disk, or correct the cause in its log, and run BGSAVE there",
      )
    checkClocks(source, target)
    if (source.mayLackKeys)
      this.warnings.push(
        `the source is a replica ${source.field('master_link_status') === '' ? 'that may be ' : ''}without a link to its primary, so its keys may be old or missing`,
      )
    if (!source.hasFullInfo) this.warnings.push('the source refuses INFO, so the copy cannot see its state')
    if (await hasFunctions(source))
      this.warnings.push('the source has functions, which are not copied; Quorate runs only Lua scripts')
  }

  /** The comparison cannot find this change, because it reads both ends as Redis clients do. */
  #warnOfNativeEntries({ source, target }: DatabasePair): void {
    if (source.isSharedWithClient && target.isSharedWithClient)
      this.warnings.push(
        "objects of Quorate's client arrive as strings or bytes, and its tagged entries are skipped; to keep them, use quorate backup and quorate restore",
      )
  }

  async check(): Promise<CheckFindings> {
    this.#begin('checking')
    const first = this.mappings[0] ?? { from: 0, to: 0 }
    // The statistics are read first, because the check's own commands enter them.
    const used = await this.#withPair(first, ({ source }) => usedCommands(source))
    if (used === null) this.warnings.push('the source has no statistics of commands, so none were checked')
    const lacks: (string | null)[] = []
    const sharing: { readonly target: Database; readonly needed: number }[] = []
    await this.#forEachPair(async (pair) => {
      const [before, addedBefore] = [this.#passes.neededBytes, this.#passes.addedBytes]
      await this.#passes.check(pair)
      const added = this.#passes.addedBytes - addedBefore
      const lack = hasQuota(pair.target) ? lackOfQuota(pair.target, this.#passes.neededBytes - before) : null
      if (!hasQuota(pair.target)) sharing.push({ target: pair.target, needed: added })
      else if (lack === null) await this.#warnOfQuota(pair.target, added)
      else lacks.push(lack)
      if (pair.target.isQuorate && mayCrossSlots(used ?? [], pair.source, pair.target))
        this.warnings.push(
          `the source runs scripts or commands on several keys, which may fail with CROSSSLOT in database ${pair.target.number} of the target; copy to a --redis port instead, which is one Redis`,
        )
      this.#warnOfEviction(pair)
    })
    await this.#sweepAll(new Set())
    const neededByAll = sharing.reduce((sum, { needed }) => sum + needed, 0)
    if (sharing[0] !== undefined && tellsMemory(sharing[0].target))
      lacks.push(lackOfMemory(sharing[0].target, neededByAll))
    return this.#withPair(first, async ({ target }) => {
      if (!tellsMemory(target))
        this.warnings.push(
          `the target ${target.hasFullInfo ? 'omits its memory from' : 'refuses'} INFO, so its memory was not checked`,
        )
      const missing = used === null ? null : await missingCommands(used, target)
      if (used !== null && missing === null)
        this.warnings.push('the target refuses COMMAND INFO, so no commands were checked')
      return { missingCommands: missing, exceededLimits: lacks.filter((lack) => lack !== null) }
    })
  }

  async copy(): Promise<void> {
    const { selection, mirrors } = this.#options
    if (mirrors) await this.#checkDistinct()
    this.#begin('copying')
    const emptyTargets = new Set<number>()
    await this.#forEachPair(async (pair) => {
      const first = await pair.target
        .scan({ ...selection, excepted: [] })
        .next()
        .catch((error: unknown) => this.#nullIfUnlisted(error))
      if (first?.done === true) emptyTargets.add(pair.target.number)
      await this.#passes.copy(pair, emptyTargets.has(pair.target.number))
      this.#warnOfEviction(pair)
    })
    // The comparison begins after the last write, because a write to one database can evict keys of another.
    this.#begin('comparing')
    await this.#forEachPair((pair) => this.#passes.compare(pair))
    await this.#sweepAll(mirrors ? new Set() : emptyTargets)
  }

  async #sweepAll(exceptTargets: ReadonlySet<number>): Promise<void> {
    this.#begin('sweeping')
    for (const mapping of [...this.mappings, ...this.#onlyInTarget])
      if (!exceptTargets.has(mapping.to)) await this.#withPair(mapping, (pair) => this.sweep.run(pair))
  }

  async #checkDistinct(): Promise<void> {
    const { from, to, call } = this.#ends
    const [sources, targets]: [Database[], Database[]] = [[], []]
    try {
      for (const mapping of this.mappings) {
        sources.push(await Database.open(from, mapping.from, call))
        targets.push(await Database.open(to, mapping.to, call))
      }
      for (const target of targets)
        await checkDistinct(
          target,
          [...sources, ...targets.filter((other) => other !== target)],
          this.#options.selection,
        )
    } finally {
      for (const database of [...sources, ...targets]) database.close()
    }
  }

  /** INFO gives only the size of the largest database, which may be another one. So this lack is a warning, and no finding. */
  async #warnOfQuota(target: Database, added: number): Promise<void> {
    const lack = lackOfMemory(target, added)
    if (lack !== null && (await target.size()) > 0)
      this.warnings.push(
        `database ${target.number} of the target may be too full: ${lack}; --mirror deletes only after it has copied, so run FLUSHDB there first`,
      )
  }

  #warnOfEviction({ target }: DatabasePair): void {
    const evicts = evictsAnyKey(target)
    if (this.#passes.databasesWithQueues.has(target.number) && evicts !== false)
      this.warnings.push(
        `database ${target.number} of the target ${evicts === null ? 'does not tell whether it evicts' : 'may evict'} its lists and streams; queues need a database that never evicts`,
      )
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
