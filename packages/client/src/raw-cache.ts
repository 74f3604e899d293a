// The methods of a client that only Quorate's own packages call: the Redis port, the command line, the dashboard and the test cache.
import {
  type AbortCheck,
  type CommitInterceptor,
  type CommitSwitch,
  type CopyAttempt,
  type ElectionWaits,
  type Program,
  type ProgramResult,
  type GroupId,
  type HistoryReader,
  type KeyRange,
  type NodeHistory,
  limits,
  type RawClient,
  type ReadOutcome,
  type RawWrite,
  type PageRequest,
  type PageScanner,
  type Refused,
  type Result,
  type SharedProgram,
  type TagChecker,
  type TagHeader,
  type Value,
  type OutageSwitch,
} from '@quorate/protocol'
import { requestCopy } from './admin/request-copy.ts'
import { type CallRunner, type CommandRunner, CountingCache } from './api/counting.ts'
import type { OperationOptions } from './api/options.ts'
import { promiseTry } from './api/promise-try.ts'
import type { QuorateCacheOptions } from './cache-options.ts'
import { unlessClosing } from './closing.ts'
import { ProgramSender } from './dispatch/program-sender.ts'
import { RawOperations } from './dispatch/raw-operations.ts'
import type { KeyOperations } from './dispatch/user-operations.ts'
import { traceCall } from './observe/call-tracing.ts'
import type { Recounting } from './observe/recount.ts'
import { queryHistory, type RequestStatus } from './observe/status.ts'
import { countKeys, scanKeys } from './scan/key-scan.ts'
import { scanPage } from './scan/scan.ts'
import { TagInspector } from './tag-inspector.ts'
import { ConflictGuard } from './compound/conflict-guard.ts'

/** Returns the runner of `incr` and `limit`, for a cache and its keyspaces. */
export const countingCalls =
  (options: QuorateCacheOptions): CallRunner =>
  (method, key, start) => {
    const checked = (): ReturnType<typeof start> => (
      ConflictGuard.checkWrite(options.transactions, key),
      start()
    )
    return traceCall(method, key, unlessClosing(options, checked), options.database)
  }

export abstract class RawCache
  extends CountingCache
  implements RawClient, PageScanner, HistoryReader, TagChecker, OutageSwitch, CommitSwitch, Recounting
{
  readonly #options: QuorateCacheOptions
  readonly #operations: KeyOperations
  #rawOperations: RawOperations | null = null
  #programs: ProgramSender | null = null
  #inspector: TagInspector | null = null

  constructor(options: QuorateCacheOptions, commands: CommandRunner) {
    super(commands, countingCalls(options))
    this.#options = options
    this.#operations = options.operations
  }

  get electionWaits(): ElectionWaits {
    return this.#options.calls.elections
  }

  shardOf(slot: number): GroupId {
    return this.#options.topology.groupOf(slot)
  }

  readRaw(keys: readonly Uint8Array[]): Promise<readonly (Value | null | Refused)[]> {
    return this.#raw.read(keys)
  }

  writeInOrder(
    writes: readonly RawWrite[],
    isShared = false,
    isAborted?: AbortCheck,
  ): Promise<readonly Result[] | Refused> {
    return promiseTry(() => this.#raw.write(writes, isShared, isAborted))
  }

  recountRead(counted: ReadOutcome, actual: ReadOutcome): void {
    this.#options.calls.links.corrections.recount(counted, actual)
  }

  flush(): void {
    this.#options.calls.links.flushEarly()
  }

  get #raw(): RawOperations {
    const { clientOperations, calls, topology } = this.#options
    return (this.#rawOperations ??= new RawOperations(clientOperations, calls.drafts, topology))
  }

  runProgram(bundle: SharedProgram): Promise<ProgramResult | Refused>
  runProgram(program: Program): Promise<ProgramResult>
  runProgram(program: Program | SharedProgram): Promise<ProgramResult | Refused> {
    this.#programs ??= new ProgramSender(this.#options.clientOperations, this.#options.runtime)
    return this.#programs.run(program)
  }

  scanKeys(
    range: KeyRange,
    limit: number = limits.scanEntries,
    { timeout, signal }: Parameters<RawClient['scanKeys']>[2] = {},
  ): ReturnType<RawClient['scanKeys']> {
    const { topology } = this.#options
    return scanKeys(range, limit, {
      topology,
      fetch: (page) => this.#operations.keyPage(page, timeout, signal),
    })
  }

  countKeys(range: KeyRange, timeout?: number): ReturnType<RawClient['countKeys']> {
    const { topology } = this.#options
    return countKeys(range, { topology, fetch: (page) => this.#operations.keyPage(page, timeout) })
  }

  requestCopy(attempt: CopyAttempt): ReturnType<RawClient['requestCopy']> {
    return requestCopy(this.#options, attempt)
  }

  scanPage(request: PageRequest, options: OperationOptions): ReturnType<PageScanner['scanPage']> {
    return scanPage(request, this.#options.topology, (page) => this.#operations.page(page, options))
  }

  readHistory(
    address: string,
    first: number,
    options: Parameters<HistoryReader['readHistory']>[2],
  ): Promise<NodeHistory> {
    const { runtime, calls } = this.#options
    const requestStatus: RequestStatus = (to, answered) =>
      calls.links.to(to).requestAdmin({ type: 'history', first }, answered)
    return queryHistory({ runtime, requestStatus }, address, options)
  }

  freshnessOf(key: Uint8Array, header: TagHeader, timeout: number): ReturnType<TagChecker['freshnessOf']> {
    this.#inspector ??= new TagInspector(this.#options)
    return this.#inspector.freshnessOf(key, header, timeout)
  }

  watchKeys(prefix: Uint8Array): ReturnType<RawClient['watchKeys']> {
    return this.#options.watches.openKeys(prefix)
  }

  watchKinds(prefix: Uint8Array): ReturnType<RawClient['watchKinds']> {
    return this.#options.watches.openKinds(prefix)
  }

  declareOutage(): void {
    this.#options.calls.breaker.declareOutage()
  }

  endDeclaredOutage(): void {
    const { calls, topology } = this.#options
    // A new connection gives up the near cache leases of the old one, for which the writes of other clients would wait.
    if (!calls.isClosed) for (const address of topology.seeds) calls.links.to(address)
    calls.breaker.endDeclaredOutage()
  }

  interceptCommits(interceptor: CommitInterceptor): void {
    this.#options.transactions.interceptor = interceptor
  }

  protected closePrograms(): void {
    this.#programs?.close()
  }
}
