// The command line without a cluster: a terminal that remembers what was written, and a cache that is a map.
import type { ConditionalResult, NodeReport, ReadOptions, ScanOptions, ShardMap } from '@quorate/client'
import { isDecodedLock, type KeyPage, type KeyRange, QuorateError, requireAllKeys } from '@quorate/protocol'
import type { CliCache, CliContext, Screen, WriteCondition } from '../../src/context.ts'
import type { CacheEntry, CallOptions, InspectedEntry } from '../../../inspection/src/inspected-client.ts'
import { run } from '../../src/run.ts'
import { FakeAdmin } from '../../../inspection/test/support/fake-admin.ts'
import { shardMap } from '../../../inspection/test/support/reports.ts'

export class FakeCache implements CliCache {
  readonly entries = new Map<string, CacheEntry>()
  readonly admin = new FakeAdmin()
  reports: NodeReport[] = []
  failure: Error | null = null
  /** Keys that cannot be deleted. */
  readonly failures = new Map<string, QuorateError>()
  closed = 0
  private version = 0

  /** The consistency that each read asked for. */
  readonly reads: Pick<ReadOptions, 'consistency' | 'maxAge'>[] = []
  async getEntry(
    key: string,
    { consistency, maxAge }: CallOptions & Pick<ReadOptions, 'consistency' | 'maxAge'>,
  ): Promise<CacheEntry | undefined> {
    this.failIfConfigured()
    this.reads.push({ consistency, maxAge })
    return this.entries.get(key)
  }
  async set(
    key: string,
    value: unknown,
    options: CallOptions & WriteCondition & { readonly ttl?: number | undefined },
  ): Promise<ConditionalResult> {
    this.failIfConfigured()
    const seen = this.entries.get(key)
    const lost =
      (options.ifAbsent && seen !== undefined) ||
      (options.ifPresent && seen === undefined) ||
      (options.ifVersion !== undefined && options.ifVersion !== seen?.version)
    if (lost) return { applied: false, version: seen?.version ?? 0, value: seen?.value }
    this.version += 1
    this.entries.set(key, { value, version: this.version, expiresAt: options.ttl })
    return { applied: true, version: this.version }
  }
  del(key: string, options: { readonly ifVersion: number }): Promise<ConditionalResult>
  del(key: string): Promise<boolean>
  async del(key: string, { ifVersion }: WriteCondition = {}): Promise<boolean | ConditionalResult> {
    this.failIfConfigured()
    if (ifVersion === undefined) return this.entries.delete(key)
    const { version = 0, value } = this.entries.get(key) ?? {}
    if (version !== ifVersion) return { applied: false, version, value }
    this.entries.delete(key)
    return { applied: true, version }
  }
  async delMany<K extends string | Uint8Array>(keys: Iterable<K>): Promise<Map<K, boolean>> {
    this.failIfConfigured()
    const nameOf = (key: K): string => Buffer.from(key as string).toString()
    return requireAllKeys(
      new Map(
        [...keys].map((key) => [key, this.failures.get(nameOf(key)) ?? this.entries.delete(nameOf(key))]),
      ),
    )
  }
  /** Stores the ttl as the deadline, which is all that the tests need. */
  async touch(key: string, ttl: number): Promise<boolean> {
    return this.redate(key, ttl)
  }
  async persist(key: string): Promise<boolean> {
    return this.redate(key, undefined)
  }
  private redate(key: string, expiresAt: number | undefined): boolean {
    this.failIfConfigured()
    const entry = this.entries.get(key)
    if (entry !== undefined) this.entries.set(key, { ...entry, expiresAt })
    return entry !== undefined
  }
  async incr(
    key: string,
    by: number,
    { ttl }: CallOptions & { readonly ttl?: number | undefined },
  ): Promise<number> {
    this.failIfConfigured()
    const { value, expiresAt } = this.entries.get(key) ?? { value: 0, expiresAt: ttl }
    if (typeof value !== 'number') throw new QuorateError('NOT_A_NUMBER', 'not-done', 'not a number')
    this.version += 1
    this.entries.set(key, { value: value + by, version: this.version, expiresAt })
    return value + by
  }
  async *scan(
    prefix: Uint8Array,
    { limit }: Pick<ScanOptions, 'limit' | 'slots'>,
  ): AsyncGenerator<InspectedEntry> {
    this.failIfConfigured()
    const found = [...this.entries].filter(([key]) => key.startsWith(Buffer.from(prefix).toString()))
    for (const [key, { value, version, expiresAt, ttl }] of found.slice(0, limit))
      yield {
        key: Buffer.from(key, key.startsWith('\u00ff') ? 'latin1' : 'utf8'),
        value,
        version,
        expiresAt,
        ...(ttl !== undefined && { ttl }),
      }
  }
  async *scanKeys({ prefix }: KeyRange): AsyncGenerator<KeyPage> {
    this.failIfConfigured()
    const keys = [...this.entries]
      .filter(([key]) => key.startsWith(Buffer.from(prefix).toString()))
      .map(([key, { value, expiresAt }]) => {
        const isLock = isDecodedLock(value) || key.endsWith(':once')
        return {
          key: Buffer.from(key),
          kind: isLock ? 'lock' : 'string',
          isExpiring: expiresAt !== undefined,
        } as const
      })
    yield { keys, examined: keys.length, next: null }
  }
  watch: CliCache['watch'] = () => {
    throw new Error('nothing can be watched here')
  }
  /** `quorate lock` takes its lock in another process, which needs a real cluster. */
  transact(): never {
    throw new Error('a fake cache has no transactions')
  }
  lock(): never {
    throw new Error('a fake cache has no locks')
  }
  invalidate(): never {
    throw new Error('a fake cache has no tags')
  }
  invalidateAll(): never {
    return this.invalidate()
  }
  map: ShardMap = shardMap([])
  shardMap(): ShardMap {
    return this.map
  }
  async status(): Promise<readonly NodeReport[]> {
    this.failIfConfigured()
    return this.reports
  }
  async close(): Promise<void> {
    this.closed += 1
  }
  private failIfConfigured(): void {
    if (this.failure !== null) throw this.failure
  }
}

export interface Terminal {
  readonly cache: FakeCache
  readonly connections: { endpoints: readonly string[]; timeout: number }[]
  readonly interruption: AbortController
  readonly secondInterruption: AbortController
  /** Connecting fails with this error. */
  refusal: Error | null
  /** Whether somebody reads what is written. */
  isRead: boolean
  /** Connecting waits for this promise. */
  connecting: Promise<void>
  /** What the person at the terminal answers; null is the end of input. */
  answer: string | null
  /** What standard input holds. */
  input: string | Uint8Array
  /** Returns what is on standard error so far. */
  printed(): string
  /** Runs one command and returns what a shell would see. */
  type(...args: string[]): Promise<{ code: number; out: string; err: string }>
}

export function openTerminal(screen: Partial<Screen> = {}): Terminal {
  const cache = new FakeCache()
  const connections: Terminal['connections'] = []
  const interruption = new AbortController()
  let err = ''
  const terminal: Terminal = {
    cache,
    connections,
    interruption,
    secondInterruption: new AbortController(),
    refusal: null,
    connecting: Promise.resolve(),
    isRead: true,
    answer: null,
    input: '',
    printed: () => err,
    async type(...args) {
      let out = ''
      err = ''
      const context: CliContext = {
        out: (text) => (out += text),
        outBytes: (bytes) => (out += Buffer.from(bytes).toString('latin1')),
        drainOutput: async () => terminal.isRead,
        err: (text) => (err += text),
        prompt: async (message) => {
          err += message
          return terminal.answer
        },
        input: async () => Buffer.from(terminal.input),
        inputChunks: async function* () {
          yield Buffer.from(terminal.input)
        },
        signal: interruption.signal,
        secondSignal: async () => terminal.secondInterruption.signal,
        launch: {},
        screen: {
          inIsTerminal: false,
          outIsTerminal: false,
          errIsTerminal: false,
          columns: 80,
          rows: 24,
          ...screen,
        },
        connect: async (endpoints, { timeout }) => {
          await terminal.connecting
          if (terminal.refusal !== null) throw terminal.refusal
          connections.push({ endpoints, timeout })
          return cache
        },
      }
      const code = await run(args, context)
      return { code, out, err }
    },
  }
  return terminal
}
