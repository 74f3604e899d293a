// `quorate redis --standalone on --copy-keys`: copies each stored database n to 16 + n, where the plain port finds it, and only then makes
// the cluster standalone (docs/internals/redis-port.md, "The step to standalone").
import type { ClusterView } from '@quorate/client'
import {
  type CallOptions,
  humanBytes,
  listDatabases,
  type ListedNode,
  pluralize,
  selectedNumber,
  sum,
} from '@quorate/inspection'
import { type PinnedDatabase, pinnedDatabases } from '@quorate/protocol'
import { WRITE_TIMEOUT_MS } from '../backup/bulk-writer.ts'
import { withClusterRpc } from '../backup/cluster-rpc.ts'
import { reportProgress } from '../backup/report-progress.ts'
import { emptyRestoreCounts } from '../backup/restore-entries.ts'
import { raiseLimitHint, roomOf, usedBytes } from '../backup/restore-target.ts'
import type { SelectionFlags } from '../backup/selection.ts'
import { shellCommand } from '../bin-path.ts'
import type { ClientOptions } from '../connection/client-options.ts'
import type { CliCache, CliContext } from '../context.ts'
import { HintedError, PartlyDoneError } from '../exit-code.ts'
import type { ConfirmOptions } from '../operator/confirm.ts'
import { formatCounts } from '../operator/sizes.ts'
import { type Originals, type ReadDeps, readOriginals } from './originals.ts'
import { claimDatabase, Receipts, scanSlot } from './receipts.ts'
import { spaceFor, writeCopies } from './write-copies.ts'

type CopyFlags = ClientOptions & ConfirmOptions & SelectionFlags

/** The state of the cluster at one time, which allows the copy. */
interface Findings {
  readonly isStandalone: boolean
  /** The cluster's size limit; 0 means no limit. */
  readonly bytesMax: number
  readonly originals: Originals
  /** The receipts of the earlier copies that this copy replaces. */
  readonly earlier: ReadonlyMap<PinnedDatabase, Receipts>
}

export class KeyCopy {
  readonly #context: CliContext
  readonly #flags: CopyFlags
  #findings: Findings | null = null

  constructor(context: CliContext, flags: CopyFlags) {
    this.#context = context
    this.#flags = flags
  }

  /**
   * Changes nothing, and returns the sentences of the question. `cache` must use the `raw` codec.
   * @throws HintedError if a database holds other keys, or has no room.
   */
  async explain(cache: CliCache, call: CallOptions, nodes: readonly ListedNode[]): Promise<string[]> {
    return questionOf(await this.#withDeps(cache, call, (deps) => this.#inspect(deps)), nodes)
  }

  /** Copies the keys, and calls `apply` only if all have arrived. */
  run(cache: CliCache, call: CallOptions, apply: () => Promise<ClusterView>): Promise<ClusterView> {
    return this.#withDeps(cache, call, async (deps) => {
      // The user may have stopped the applications only after reading the question.
      const findings = (this.#flags.yes && this.#findings) || (await this.#inspect(deps))
      const { isStandalone, originals } = findings
      const counts = emptyRestoreCounts()
      const total = sum([...originals.totals.values()].map(({ keys }) => keys))
      const progress = reportProgress(
        this.#context,
        () => `copied ${counts.written} of ${pluralize(total, 'key')}`,
      )
      let view: ClusterView
      try {
        const claims = isStandalone ? [] : await claimDatabases(deps, findings)
        await makeRoom(deps, findings)
        await writeCopies(deps, originals, !isStandalone, counts)
        for (const check of claims) await check()
        view = await apply()
      } catch (error) {
        progress.end()
        if (counts.written === 0) throw error
        const next = isStandalone
          ? `run FLUSHDB at the --redis port in database ${[...originals.totals.keys()].map(numberOf).join(', ')}, and then`
          : 'the originals are unchanged, so'
        this.#context.err(`the copy is incomplete; ${next} run the same command again:\n`)
        throw new PartlyDoneError(error)
      } finally {
        progress.end()
      }
      // The copies are now the applications' data. Should the cluster ever cease to be standalone, a repeat must not replace them.
      // A failure leaves the step complete, and the receipts expire.
      for (const database of changedDatabases(findings))
        await Receipts.fetch(deps, database)
          .then((receipts) => receipts.delete())
          .catch(() => undefined)
      this.#context.err(
        formatCounts([
          [counts.written, 'copied'],
          [counts.expired, 'expired meanwhile'],
          [originals.skipped.locks, 'skipped: native locks'],
          [originals.skipped.tagged, 'skipped: entries with tags'],
        ]) + howToDelete(originals, this.#flags),
      )
      return view
    })
  }

  async close(): Promise<void> {
    await this.#findings?.originals.source.close()
    this.#findings = null
  }

  #withDeps<Result>(
    cache: CliCache,
    { signal, timeout }: CallOptions,
    work: (deps: ReadDeps) => Promise<Result>,
  ): Promise<Result> {
    const call = { signal, timeout: Math.max(WRITE_TIMEOUT_MS, timeout) }
    return withClusterRpc(this.#context, this.#flags, cache, (cluster, timeoutMs) =>
      work({ cache, call, cluster, timeoutMs }),
    )
  }

  async #inspect(deps: ReadDeps): Promise<Findings> {
    await this.close()
    const progress = reportProgress(this.#context, () => 'reading the keys')
    const originals = await readOriginals(deps, this.#flags).finally(() => progress.end())
    try {
      return (this.#findings = await inspectTargets(deps, originals))
    } catch (error) {
      await originals.source.close()
      throw error
    }
  }
}

/** Returns the number that clients of the plain port select. */
const numberOf = (database: PinnedDatabase): number => selectedNumber(database.number)

async function inspectTargets(deps: ReadDeps, originals: Originals): Promise<Findings> {
  const { cache, call } = deps
  const { redis, maxBytes: bytesMax = cache.shardMap().bytesMax } = await cache.admin.view(call)
  const isStandalone = redis?.standalone === true
  const earlier = new Map<PinnedDatabase, Receipts>()
  for (const database of pinnedDatabases) {
    // In a standalone cluster, applications may have relied on any key.
    const receipts = isStandalone ? null : await Receipts.fetch(deps, database)
    // All originals of an earlier copy may be gone, and then its copies must go too.
    if (receipts?.isEmpty === false) earlier.set(database, receipts)
    if (!originals.totals.has(database)) continue
    for await (const { version } of scanSlot(deps, database))
      if (receipts?.names(version) !== true) throw occupied(database, isStandalone)
  }
  const findings = { isStandalone, bytesMax, originals, earlier }
  for (const [database, totals] of originals.totals)
    if (spaceFor(totals) > roomOf(bytesMax)) throw tooLarge(findings, database, 0)
  return findings
}

const changedDatabases = ({ originals, earlier }: Findings): PinnedDatabase[] =>
  pinnedDatabases.filter((database) => originals.totals.has(database) || earlier.has(database))

/** Returns the checks that no other run has begun since. */
async function claimDatabases(deps: ReadDeps, findings: Findings): Promise<(() => Promise<void>)[]> {
  const claims = await Promise.all(changedDatabases(findings).map((one) => claimDatabase(deps, one)))
  // Another run may have ended since the inspection, and its copies are then the applications' data.
  if ((await deps.cache.admin.view(deps.call)).redis?.standalone === true)
    throw new HintedError('the cluster has become standalone meanwhile: nothing was copied')
  return claims
}

async function makeRoom(deps: ReadDeps, findings: Findings): Promise<void> {
  for (const receipts of findings.earlier.values()) await receipts.deleteWithCopies()
  for (const [database, totals] of findings.originals.totals) {
    const room = roomOf(findings.bytesMax) - spaceFor(totals)
    const used = await usedBytes({ ...deps, sleep: deps.cluster.sleep }, database, room)
    if (used > room) throw tooLarge(findings, database, used)
  }
}

function occupied(database: PinnedDatabase, isStandalone: boolean): HintedError {
  const number = numberOf(database)
  return isStandalone
    ? new HintedError(
        `database ${number} of the --redis port is not empty: nothing was copied`,
        'if this command has succeeded before, nothing is left to do; otherwise stop the Redis applications, move the keys that you need there to an unused database with "quorate copy", and only then run FLUSHDB there and this command again',
      )
    : new HintedError(
        `database ${database.number} would become database ${number}, but holds other keys, which a FLUSHDB there would reach: nothing was copied`,
        `if you need these keys, move them and their clients to an unused database from 16 to 31 with "quorate copy"; then empty the database: quorate del --prefix '' --db ${database.number}`,
      )
}

function tooLarge({ originals, bytesMax }: Findings, database: PinnedDatabase, used: number): HintedError {
  const needs = (one: PinnedDatabase): number => {
    const totals = originals.totals.get(one)
    return (totals === undefined ? 0 : spaceFor(totals)) + (one === database ? used : 0)
  }
  return new HintedError(
    `database ${numberOf(database)} needs ${humanBytes(needs(database))}, but may hold only ${humanBytes(roomOf(bytesMax))}: nothing was copied`,
    `${raiseLimitHint(Math.max(...pinnedDatabases.map(needs)))}\nor copy fewer keys, with --prefix or --except`,
  )
}

export const aliasWarning = (stored: number): string =>
  `database ${stored} is in use, and will also be database ${selectedNumber(stored)}, whose FLUSHDB and eviction policy then reach its keys`

function questionOf({ isStandalone, originals, earlier }: Findings, nodes: readonly ListedNode[]): string[] {
  const { totals, skipped } = originals
  const connections = sum(
    nodes
      .flatMap((node) => (node.state === 'unreachable' ? [] : (node.ports ?? [])))
      .map(({ port, connections: count }) => (port === 'redis' ? count : 0)),
  )
  const aliases = pinnedDatabases.filter(
    (one) =>
      !totals.has(one) &&
      !earlier.has(one) &&
      listDatabases(nodes).some(({ database }) => database === one.number),
  )
  return [
    ...[...totals].map(
      ([database, { keys, bytes }]) =>
        `database ${numberOf(database)}: ${pluralize(keys, 'key')} of ${humanBytes(bytes)} will be copied`,
    ),
    totals.size === 0 && 'the databases 0 to 15 hold no key to copy',
    skipped.locks + skipped.tagged > 0 &&
      `${pluralize(skipped.locks, 'native lock')} and ${pluralize(skipped.tagged, 'tagged entry')} will be skipped`,
    earlier.size > 0 && 'the copies of an earlier run will be replaced',
    ...(isStandalone
      ? [
          'warning: this cluster is standalone already, so the originals may be old data: keys that applications have since deleted come back',
        ]
      : aliases.map(({ number }) => aliasWarning(number))),
    `stop all Redis applications first, because their later writes would be lost${connections === 0 ? '' : `; the --redis ports have ${pluralize(connections, 'connection')}`}`,
    'writes of the native client and of the cluster port will no longer reach the copies; the native client finds them with cache.database(n)',
  ].filter((sentence) => sentence !== false)
}

/** `quorate del --prefix ''` would delete the copies too, and a command line cannot name the stored keys of the databases 1 to 15. */
function howToDelete({ totals }: Originals, { prefix = [], except }: SelectionFlags): string {
  const numbers = [...totals.keys()].map(numberOf)
  if (numbers.length === 0) return ''
  const [first, ...others] = numbers[0] === 0 ? numbers : [null, ...numbers]
  const prefixes =
    except === undefined && prefix.length > 0 && !prefix.includes('')
      ? prefix.map((one) => shellCommand([one]))
      : ['PREFIX']
  const rest = prefix.length > 0 || except !== undefined ? ' with the keys that were not copied' : ''
  const lines = [
    'the originals are still there; once a rollback no longer needs them, delete them:',
    ...(first === null
      ? []
      : prefixes.map(
          (one) => `  database 0, which also has the keys of the native client: quorate del --prefix ${one}`,
        )),
    ...others.map(
      (number) =>
        `  database ${number}${rest}, only at a port of --redis-cluster: redis-cli -p PORT -n ${number} FLUSHDB`,
    ),
  ]
  return lines.map((line) => `${line}\n`).join('')
}
