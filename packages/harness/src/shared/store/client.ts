// The interface that a store's client must implement, and the adapter that turns its results into workload outcomes.
import { messageOf } from '@quorate/runtime'
import type { Operation, Seen } from '../history/history.ts'
import type { PlannedOperation } from '../history/plan.ts'

/** How an operation ended, as its client reported it. */
export type Outcome = Pick<
  Operation,
  'type' | 'applied' | 'seen' | 'position' | 'expiresAt' | 'age' | 'isFromMemory' | 'shard' | 'error'
>

/** Returns the outcome of an operation that got no answer. */
export function unanswered(type: 'fail' | 'info', error: string): Outcome {
  return { type, applied: false, seen: null, position: null, shard: null, error }
}

/** The workload's interface to the system under test. Never rejects, because failures are returned as outcomes. */
export interface WorkloadClient {
  execute(operation: PlannedOperation): Promise<Outcome>
  close(): Promise<void>
}

/**
 * A call must only resolve after the store has acknowledged it. A rejected call has an unknown outcome: it may have taken effect, or may
 * still do so.
 *
 * `isRefused` identifies errors after which the call definitely has no effect. It must be accurate:
 * - If it matches too much, a correct store fails the check.
 * - If it matches too little, deletions with unknown outcomes can mask a faulty store's lost writes.
 *
 * ECONNREFUSED is always treated as refused, so the underlying library must not retry a lost write by itself. A retry could also apply the
 * write twice.
 */
export interface StoreClient {
  /** Resolves with the key's entry, or with null if it does not exist. */
  get(key: string): Promise<Entry | null>
  /** Resolves with the new version, if the store has versions. */
  set(key: string, text: string): Promise<unknown>
  /** Resolves with whether the key existed, either as a count of deleted entries or as a boolean. */
  del(key: string): Promise<number | boolean>
  /**
   * Sets the key if its entry has this version (0 means absent). Resolves with the new version, or with null on a mismatch. Required for
   * the `versions` feature.
   */
  cas?(key: string, text: string, version: number): Promise<number | null>
  /**
   * Adds to a counter that starts at 0, and resolves with the sum. Used for the `counters` feature. Default: a `get` and `cas` retry loop.
   */
  incr?(key: string, step: number): Promise<number>
  isRefused?(error: Error): boolean
  close?(): void | Promise<void>
}

export interface Entry {
  /** The value as it was written. `incr` stores a number as decimal digits. */
  readonly text: string
  readonly version?: number
}

/** Adapts a `StoreClient` for use by workloads. A client that already implements `WorkloadClient` is returned unchanged. */
export function workloadClient(client: StoreClient | WorkloadClient): WorkloadClient {
  if ('execute' in client) return client
  return {
    execute: async (operation) => {
      const answer = call(client, operation)
      // Throw instead of recording a failed outcome, because a workload whose operations all fail would prove nothing.
      if (answer === null)
        throw new Error(
          `the client does not implement ${operation.f}, although its store declares the feature`,
        )
      const common = { position: null, shard: null }
      try {
        return { type: 'ok', ...(await answer), ...common, error: null }
      } catch (thrown) {
        const error = thrown instanceof Error ? thrown : new Error(String(thrown))
        // A failed read definitely has no effect, whatever the error.
        const isCertain = operation.f === 'get' || error instanceof ReadError || isRefused(client, error)
        return {
          type: isCertain ? 'fail' : 'info',
          applied: false,
          seen: null,
          ...common,
          error: error.message,
        }
      }
    },
    close: async () => client.close?.(),
  }
}

type Answer = Pick<Outcome, 'applied' | 'seen'>

/** Returns null if the client does not support the operation. */
function call(client: StoreClient, operation: PlannedOperation): Promise<Answer> | null {
  const { f, key, argument, expectedVersion } = operation
  const text = JSON.stringify(argument)
  switch (f) {
    case 'get':
      return client.get(key).then((entry) => ({ applied: false, seen: seenOf(entry) }))
    case 'set':
      return client.set(key, text).then((version) => ({
        applied: true,
        seen: { value: argument, version: typeof version === 'number' ? version : null },
      }))
    case 'del':
      return client.del(key).then((existed) => ({ applied: Boolean(existed), seen: nothing }))
    case 'cas':
      return (
        client.cas?.(key, text, expectedVersion ?? 0).then((version) => ({
          applied: version !== null,
          // A failed `cas` does not report the current entry, so nothing was observed.
          seen: version === null ? null : { value: argument, version },
        })) ?? null
      )
    case 'incr':
      return (
        (client.incr?.(key, Number(argument)) ?? add(client, key, Number(argument)))?.then(counted) ?? null
      )
    case 'touch':
    case 'persist':
      return null
  }
}

/** Marks a call that failed in its read phase, before it wrote anything. */
class ReadError extends Error {}

/** Implements `incr` as a compare-and-set loop. Returns null if the client has no `cas`. */
function add(client: StoreClient, key: string, step: number): Promise<number> | null {
  if (client.cas === undefined) return null
  const attempt = async (): Promise<number> => {
    const entry = await client.get(key).catch((error: unknown) => {
      throw new ReadError(messageOf(error), { cause: error })
    })
    const sum = Number(entry?.text ?? 0) + step
    const version = await client.cas?.(key, String(sum), entry?.version ?? 0)
    return version === null ? attempt() : sum
  }
  return attempt()
}

const nothing: Seen = { value: null, version: null }

const seenOf = (entry: Entry | null): Seen =>
  entry === null
    ? nothing
    : { value: JSON.parse(entry.text) as string | number, version: entry.version ?? null }

const counted = (sum: number): Answer => ({ applied: true, seen: { value: sum, version: null } })

/** Also checks `error.cause`, because `fetch` wraps the system error in its own. */
const isRefused = (client: StoreClient, error: Error): boolean =>
  client.isRefused?.(error) === true ||
  [error, error.cause].some((one) => one instanceof Error && 'code' in one && one.code === 'ECONNREFUSED')
