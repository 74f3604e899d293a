// Reads and writes the keys that hold tag state. They bypass the user's codec.
import {
  type CommandBody,
  type Position,
  QuorateError,
  type TransactionChange,
  VACANT,
  type Value,
} from '@quorate/protocol'
import { conditionOf } from '../api/condition.ts'
import type { Duration } from '../api/duration.ts'
import { keyBytes } from '../api/key.ts'
import type { Key, OperationOptions } from '../api/options.ts'
import { type Change, wireChanges } from '../api/transact.ts'
import { isUnavailable } from '../api/unavailable.ts'
import type { ReadBody } from '../calls/operation-body.ts'
import type { AppliedAnswer } from '../calls/outcome.ts'
import type { NearCacheReader } from '../dispatch/near-cache-reader.ts'
import type { UserOperations } from '../dispatch/user-operations.ts'
import { READ_ONLY_MS } from '../limits.ts'
import type { Topology } from '../route/topology.ts'
import type { ClientRuntime } from '../runtime.ts'
import { scanEntries } from '../scan/scan.ts'
import { encodeUserValue, resolveCodec } from '../values/value.ts'
import { unordered } from '../api/unordered.ts'

export interface TagStateStoreDeps {
  readonly runtime: Pick<ClientRuntime, 'clock'>
  readonly operations: UserOperations
  readonly topology: Topology
  readonly memory: NearCacheReader | null
  /** If true, lookups never refill or extend state, as with a token that may only read. */
  readonly isReadOnly?: boolean
}

export interface StateEntry {
  /** 0 if the key is missing. */
  readonly version: number
  /** The moment since which the tag or family was not invalidated; null for a missing key or a placeholder. */
  readonly validSince: number | null
  /** The remaining time to live; Infinity if the key never expires. */
  readonly ttlMs: number
}

export interface SeenState extends StateEntry {
  /** The shard's version counter when it found the key in this state. For one slot it never decreases, even across a move. */
  readonly asOf: number
}

/** The ways to read state. None is a stale read, because a lagging replica would revive entries. */
export const stateReads: Readonly<Record<'linearizable' | 'lease' | 'near', ReadBody>> = {
  linearizable: { op: 'get', how: null, isNear: false },
  lease: { op: 'get', how: { consistency: 'lease' }, isNear: false },
  near: { op: 'get', how: { consistency: 'lease' }, isNear: true },
}

const codec = resolveCodec('raw')

export class TagStateStore {
  readonly #deps: TagStateStoreDeps
  /** Until this monotonic time, the client assumes that its token may only read. */
  #readOnlyUntil: number

  constructor(deps: TagStateStoreDeps) {
    this.#deps = deps
    this.#readOnlyUntil = deps.isReadOnly === true ? Infinity : -Infinity
  }

  get isReadOnly(): boolean {
    return this.#deps.runtime.clock.monotonicMs() < this.#readOnlyUntil
  }

  /** Returns the key's state if the near cache holds it under a lease. `beside` is the position of the read that needs it. */
  peek(key: string, beside: Position): StateEntry | null {
    const hit = this.#deps.memory?.lease(key, beside) ?? null
    return hit === null ? null : entryOf(hit.answer)
  }

  read(key: string, read: ReadBody, options: OperationOptions<Duration>): Promise<SeenState> {
    const { operations } = this.#deps
    return operations.fromNearCache(key, read, options, entryOf) ?? this.#run(key, read, options, entryOf)
  }

  /** Writes `validSince`, or a placeholder for null, if the key still has `version`. Resolves with the key's state in either case. */
  compareAndSet(key: string, wanted: StateEntry, options: OperationOptions<Duration>): Promise<SeenState> {
    const { version, validSince, ttlMs } = wanted
    const condition = conditionOf(version === 0 ? { ifAbsent: true } : { ifVersion: version })
    const value = encodeUserValue(validSince ?? VACANT, codec)
    const body = { op: 'set', value, condition, ttl: ttlMs === Infinity ? 0 : ttlMs } as const
    return this.#run(key, body, options, ({ result, position }) =>
      // A failed condition does not report the time to live, so assume the worst.
      result.type === 'lost'
        ? { version: result.version, validSince: integerOf(result.value), ttlMs: 0, asOf: position.version }
        : { ...wanted, version: position.version, asOf: position.version },
    )
  }

  /** Runs a write that a reader can do without. Resolves with null if the token or the cluster does not allow it now. */
  async optional<T>(write: () => Promise<T>): Promise<T | null> {
    if (this.isReadOnly) return null
    try {
      return await write()
    } catch (error) {
      if (isNotAllowed(error)) this.#readOnlyUntil = this.#deps.runtime.clock.monotonicMs() + READ_ONLY_MS
      else if (!isUnavailable(error)) throw error
      return null
    }
  }

  /** Gives the `rewritten` keys new versions, in order, and deletes the others, atomically. */
  advance(
    rewritten: readonly string[],
    deleted: readonly Key[],
    options: OperationOptions<Duration>,
  ): Promise<void> {
    const writes = rewritten.map((key): Change => ({ op: 'set', key, value: 0 }))
    const deletions = deleted.map((key): Change => ({ op: 'del', key }))
    const changes = wireChanges([...writes, ...deletions], codec)
    const [{ key }] = changes as [TransactionChange]
    return this.#run(key, { op: 'transact', changes }, options, () => undefined)
  }

  /** Iterates over the keys with the prefix, including those of placeholders. */
  keys(prefix: string, options: OperationOptions<Duration>): AsyncIterable<Uint8Array> {
    const { operations, topology } = this.#deps
    return scanEntries({
      prefix: keyBytes(prefix),
      limit: Infinity,
      topology,
      fetchPage: (request) => operations.page(request, options),
      toItem: ({ key }) => key,
    })
  }

  async #run<T>(
    key: Key,
    body: CommandBody | ReadBody,
    options: OperationOptions<Duration>,
    map: (answer: AppliedAnswer) => T,
  ): Promise<T> {
    try {
      return await this.#deps.operations.run(key, body, { ...unordered, ...options }, map)
    } catch (error) {
      if (!isNotAllowed(error)) throw error
      throw new QuorateError(error.code, error.outcome, `cannot use tags: ${error.message}`, {
        cause: error,
        hint: 'if the token has a prefix, pass that prefix as the option tagScope',
      })
    }
  }
}

function entryOf({ result, position }: AppliedAnswer): SeenState {
  const asOf = position.version
  if (result.type !== 'entry') return { version: 0, validSince: null, ttlMs: 0, asOf }
  const { version, value, expiresAt } = result
  return { version, validSince: integerOf(value), ttlMs: remainingMs(expiresAt, position.t), asOf }
}

/** Returns an entry's time to live at the log time `t`; Infinity if it never expires. */
export const remainingMs = (expiresAt: number, t: number): number =>
  expiresAt === 0 ? Infinity : expiresAt - t

const integerOf = (value: Value | null): number | null => (value?.type === 'integer' ? value.integer : null)

const isNotAllowed = (error: unknown): error is QuorateError =>
  error instanceof QuorateError && error.code === 'NOT_ALLOWED'
