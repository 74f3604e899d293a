// A right store in memory, whose clients answer as those of Quorate do, and which a test can break in one point.
import type {
  Cache,
  Change,
  GetOrSetOptions,
  Loader,
  OperationEvent,
  OperationOptions,
} from '@quorate/client'
import { limits, QuorateError, type Result } from '@quorate/protocol'
import { createSeededRandom } from '@quorate/runtime'
import { once } from 'node:events'
import type { Grant } from '../../src/shared/workload/lock-history.ts'
import type { PlannedOperation } from '../../src/shared/history/plan.ts'
import type { WorkerClock } from '../../src/shared/workload/worker.ts'
import type { Outcome, WorkloadClient } from '../../src/shared/store/client.ts'
import { MemoryWatches } from './memory-watches.ts'

interface Entry {
  readonly value: string | number
  readonly version: number
  readonly expiresAt?: number
}

/** Does an operation in another way; `correctly` does it as it should be done. */
export type Bug = (planned: PlannedOperation, correctly: () => Outcome, store: MemoryStore) => Outcome

export interface Bugs {
  readonly execute?: Bug
  /** Returns whether a scan leaves this key out. */
  readonly hides?: (key: string) => boolean
  /** Two callers may load one key at a time. */
  readonly ignoresLeases?: boolean
  /** Returns whether a transaction leaves out its change of this key. */
  readonly tears?: (key: string) => boolean
  /** A lock goes to the next in line after this time, and its holder is not told. */
  readonly takesLocksAfterMs?: number
  /** Nobody is woken when a lock is given back. */
  readonly forgetsWaiters?: boolean
  /** Returns whether watchers are not told the change of this version. */
  readonly mutes?: (version: number) => boolean
}

type Work = (grant: Grant) => Promise<void>
type Abortable = { readonly signal: AbortSignal }

const LEASE = 'lease of a loader'
const LATENCY_MS = 2

export class MemoryStore {
  readonly entries = new Map<string, Entry>()
  readonly #clock: WorkerClock
  readonly #random = createSeededRandom(1)
  readonly #bugs: Bugs
  /** By lock: wakes those who wait. */
  readonly #waiters = new Map<string, (() => void)[]>()
  readonly #watches = new MemoryWatches()
  #version = 0
  /** The log clock. It stands still during an operation. */
  #t = 0

  constructor(clock: WorkerClock, bugs: Bugs = {}) {
    this.#clock = clock
    this.#bugs = bugs
  }

  connect(): WorkloadClient & { readonly cache: Cache } {
    return {
      execute: async (planned) => {
        await this.#clock.sleep(this.#random.next() * LATENCY_MS)
        const correctly = (): Outcome => this.execute(planned)
        const outcome = this.#bugs.execute?.(planned, correctly, this) ?? correctly()
        await this.#clock.sleep(this.#random.next() * LATENCY_MS)
        return outcome
      },
      cache: this.#cache() as Cache,
      close: async () => {},
    }
  }

  /** Executes an operation at this moment. */
  execute({ f, key, argument, expectedVersion, ttl, how }: PlannedOperation): Outcome {
    this.#tick()
    const found = this.read(key)
    const seen = { value: found?.value ?? null, version: found?.version ?? null }
    const expiresAt = f === 'get' && found?.expiresAt !== undefined ? { expiresAt: found.expiresAt } : {}
    const loses = f === 'cas' && (found?.version ?? 0) !== expectedVersion
    if (f === 'get' || loses || (found === undefined && (f === 'del' || f === 'touch' || f === 'persist')))
      return { ...this.#answer(), ...expiresAt, ...(how === 'stale' && { age: 0 }), applied: false, seen }
    if (f === 'del') {
      this.#remove(key, 'deleted')
      return { ...this.#answer(), applied: true, seen: { value: null, version: null } }
    }
    const isRedated = f === 'touch' || f === 'persist'
    const value = f === 'incr' ? Number(seen.value) + Number(argument) : isRedated ? seen.value : argument
    // A counter keeps the end that it began with.
    const left = f === 'incr' && found?.expiresAt !== undefined ? found.expiresAt - this.#t : ttl
    const version = this.write(key, value ?? '', left, isRedated)
    return { ...this.#answer(), applied: true, seen: { value: isRedated ? null : value, version } }
  }

  read(key: string): Entry | undefined {
    const entry = this.entries.get(key)
    return entry?.expiresAt !== undefined && entry.expiresAt <= this.#t ? undefined : entry
  }

  write(key: string, value: string | number, ttl?: number, isRenewal = false): number {
    this.#version += 1
    const deadline = ttl === undefined ? {} : { expiresAt: this.#t + ttl }
    this.entries.set(key, { value, version: this.#version, ...deadline })
    const change = {
      type: 'set',
      key,
      value,
      version: this.#version,
      ...(ttl === undefined ? {} : { ttl }),
    } as const
    if (this.#bugs.mutes?.(this.#version) !== true) this.#watches.emit(change, isRenewal)
    return this.#version
  }

  #remove(key: string, why: 'deleted' | 'expired'): void {
    this.entries.delete(key)
    this.#version += 1
    this.#watches.emit({ type: 'gone', key, version: this.#version, why })
  }

  #tick(): void {
    this.#t = Math.floor(this.#clock.nowMs())
    // Only watchers can tell whether expired entries are swept.
    if (!this.#watches.isUsed) return
    for (const key of this.entries.keys()) if (this.read(key) === undefined) this.#remove(key, 'expired')
  }

  #answer(): Pick<Outcome, 'type' | 'position' | 'shard' | 'error'> {
    return { type: 'ok', position: this.#position(), shard: 1, error: null }
  }

  #position(): { epoch: number; version: number; t: number } {
    return { epoch: 1, version: this.#version, t: this.#t }
  }

  /** The part of the interface that workloads use. */
  #cache(): Partial<Cache> {
    const scan = (prefix: string, options?: OperationOptions): AsyncGenerator => this.#scan(prefix, options)
    return {
      status: async () => [],
      shardMap: () => ({ slots: new Uint32Array(limits.slots).fill(1) }) as ReturnType<Cache['shardMap']>,
      scan: scan as Cache['scan'],
      watch: this.#watches.watch.bind(this.#watches) as Cache['watch'],
      get: (async (key: string, options: OperationOptions) =>
        this.#lookup(key, options).value) as Cache['get'],
      set: (async (key: string, value: number, options: OperationOptions & { ttl?: number }) => {
        this.#tick()
        const version = this.write(key, value, options.ttl)
        this.#notify(options, 'set', key, { type: 'written', version })
      }) as unknown as Cache['set'],
      del: (async (key: string, options: OperationOptions) =>
        this.#delete(key, options)) as unknown as Cache['del'],
      getEntry: (async (key: string) => this.read(key)) as unknown as Cache['getEntry'],
      transact: (async (changes: readonly Change<number>[]) => this.#transact(changes)) as Cache['transact'],
      getOrSet: ((key: string, loader: Loader<number>, options: GetOrSetOptions) =>
        this.#fill(key, loader, options)) as Cache['getOrSet'],
      lock: ((key: string, { signal }: Abortable, work?: Work) =>
        work === undefined ? this.#lock(key, signal) : this.#withLock(key, signal, work)) as Cache['lock'],
      lead: async (key: string, work: Work, { signal }: Abortable) => {
        while (!signal.aborted) await this.#withLock(key, signal, work)
      },
    }
  }

  /** A lock lasts until it is given back. */
  async #lock(key: string, signal: AbortSignal): Promise<Grant & { release(): Promise<void> }> {
    const aborted = this.read(key) === undefined ? null : once(signal, 'abort')
    while (this.read(key) !== undefined) {
      const waiters = this.#waiters.get(key) ?? []
      this.#waiters.set(key, waiters)
      await Promise.race([aborted, new Promise<void>((resolve) => void waiters.push(resolve))])
      signal.throwIfAborted()
    }
    const token = this.write(key, 'lock')
    const release = async (): Promise<void> => {
      if (this.read(key)?.version !== token) return
      this.#delete(key, {})
      if (this.#bugs.forgetsWaiters !== true)
        for (const wake of this.#waiters.get(key)?.splice(0) ?? []) wake()
    }
    const { takesLocksAfterMs } = this.#bugs
    if (takesLocksAfterMs !== undefined) void this.#clock.sleep(takesLocksAfterMs).then(release)
    return { token, signal: new AbortController().signal, release }
  }

  async #withLock(key: string, signal: AbortSignal, work: Work): Promise<void> {
    const lock = await this.#lock(key, signal)
    await work(lock)
    await lock.release()
  }

  async *#scan(prefix: string, options: OperationOptions = {}): AsyncGenerator {
    await this.#clock.sleep(LATENCY_MS)
    this.#tick()
    const keys = [...this.entries.keys()].filter((key) => key.startsWith(prefix))
    const shown = keys.flatMap((key) => {
      const entry = this.#bugs.hides?.(key) === true ? undefined : this.read(key)
      return entry === undefined ? [] : [{ key, ...entry }]
    })
    this.#notify(options, 'scan', prefix, { type: 'page', entries: [], next: null })
    yield* shown
  }

  async #fill(key: string, loader: Loader<number>, options: GetOrSetOptions): Promise<number | undefined> {
    const { ttl, staleWhileRevalidate = 0, lease = 0, timeout = 0 } = options
    const deadlineMs = this.#clock.nowMs() + timeout
    for (;;) {
      const { value, isLeased } = this.#lookup(key, options)
      if (value !== undefined) return value
      if (this.#clock.nowMs() > deadlineMs) throw late()
      if (!isLeased || this.#bugs.ignoresLeases === true) break
      await this.#clock.sleep(LATENCY_MS)
    }
    const fence = this.write(key, LEASE, lease)
    this.#notify(options, 'set', key, { type: 'written', version: fence })
    const aborted = new AbortController()
    const tooLate = this.#clock.sleep(deadlineMs - this.#clock.nowMs()).then(() => Promise.reject(late()))
    tooLate.catch(() => {})
    try {
      const value = await Promise.race([loader(aborted), tooLate])
      if (value === undefined) this.#release(key, fence, options)
      else
        this.#keep(key, fence, value, {
          ...options,
          ttl: ttl === undefined ? ttl : ttl + staleWhileRevalidate,
        })
      return value
    } catch (error) {
      this.#release(key, fence, options)
      throw error
    } finally {
      aborted.abort()
    }
  }

  /** The store knows only conditions that name a version. */
  #transact(changes: readonly Change<number>[]): { applied: boolean; version: number } {
    this.#tick()
    const applied = changes.every(({ key, ifAbsent, ifVersion = ifAbsent === true ? 0 : undefined }) =>
      [undefined, this.read(key as string)?.version ?? 0].includes(ifVersion),
    )
    if (applied)
      for (const change of changes)
        if (change.op === 'set' && this.#bugs.tears?.(change.key as string) !== true)
          this.write(change.key as string, change.value)
    return { applied, version: this.#version }
  }

  #lookup(key: string, options: OperationOptions): { value?: number; isLeased: boolean } {
    this.#tick()
    const entry = this.read(key)
    this.#notify(
      options,
      'get',
      key,
      entry === undefined ? { type: 'absent' } : { type: 'entry', ...resultFieldsOf(entry) },
    )
    return typeof entry?.value === 'number'
      ? { value: entry.value, isLeased: false }
      : { isLeased: entry !== undefined }
  }

  #keep(key: string, fence: number, value: number, options: GetOrSetOptions): void {
    this.#tick()
    const entry = this.read(key)
    if (entry?.version === fence)
      this.#notify(options, 'set', key, { type: 'written', version: this.write(key, value, options.ttl) })
    else this.#notify(options, 'set', key, { type: 'lost', ...resultFieldsOf(entry) })
  }

  #release(key: string, fence: number, options: OperationOptions): void {
    this.#tick()
    const entry = this.read(key)
    if (entry === undefined || entry.version === fence) this.#delete(key, options)
    else this.#notify(options, 'del', key, { type: 'lost', ...resultFieldsOf(entry) })
  }

  #delete(key: string, options: OperationOptions): void {
    this.#tick()
    const existed = this.read(key) !== undefined
    this.entries.delete(key)
    if (existed) this.#version += 1
    this.#notify(options, 'del', key, { type: 'deleted', existed })
  }

  #notify({ observer }: OperationOptions, op: OperationEvent['op'], key: string, result: object): void {
    const name = new TextEncoder().encode(key)
    const answer = { group: 1, position: this.#position(), result: result as Result, attempts: 1 }
    const slots = op === 'scan' ? { slots: allSlots } : {}
    observer?.({ op, key: name, outcome: 'ok', code: null, ...answer, ...slots })
  }
}

const allSlots = new Uint8Array(limits.slots / 8).fill(0xff)

const late = (): QuorateError => new QuorateError('TIMEOUT', 'not-done', 'the deadline passed')

function resultFieldsOf(entry: Entry | undefined): object {
  if (entry === undefined) return { version: 0, value: null }
  const { value, version, expiresAt = 0 } = entry
  return {
    version,
    expiresAt,
    value:
      typeof value === 'number'
        ? { type: 'integer', integer: value }
        : { type: 'bytes', bytes: Buffer.from(value) },
  }
}
