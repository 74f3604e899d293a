// What a store's client has to do, call by call, and how its answers become outcomes of a workload.
import { messageOf } from '@quorate/runtime'
import type { Seen } from '../workload/history.ts'
import type { PlannedOperation } from '../workload/plan.ts'
import type { Outcome, WorkloadClient } from '../workload/worker.ts'

/**
 * Calls resolve only with what the store has acknowledged. One that rejects counts as unknown: it may have happened, or may still happen.
 * `isRefused` names the errors of calls that certainly did not happen and never will. Both mistakes matter: a wrong claim makes a right
 * store look wrong, and many unknown deletions explain what a wrong one has lost. Nobody listening (ECONNREFUSED) is known to be such an
 * error. So the library below must not repeat a lost write by itself, which could also happen twice.
 */
export interface StoreClient {
  /** Resolves with what is there; null if nothing is. */
  get(key: string): Promise<Entry | null>
  /** Resolves with the new version, if the store has versions. */
  set(key: string, text: string): Promise<unknown>
  /** Resolves with whether there was an entry: how many, or true or false. */
  del(key: string): Promise<number | boolean>
  /** Sets if the entry has this version (0: if there is none). Resolves with the new version; null if it has another. For `versions`. */
  cas?(key: string, text: string, version: number): Promise<number | null>
  /** Adds to a number, which begins at 0, and resolves with the sum. For `counters`. Default: `get` and `cas`, until that succeeds. */
  incr?(key: string, step: number): Promise<number>
  isRefused?(error: Error): boolean
  close?(): void | Promise<void>
}

export interface Entry {
  /** As it was written. `incr` leaves a number in decimal digits. */
  readonly text: string
  readonly version?: number
}

/** Lets a workload use the client. One that knows workloads itself is returned as it is. */
export function workloadClient(client: StoreClient | WorkloadClient): WorkloadClient {
  if ('execute' in client) return client
  return {
    execute: async (operation) => {
      const answer = call(client, operation)
      // Not an outcome: a workload whose every operation ends like this would prove nothing.
      if (answer === null)
        throw new Error(
          `the client does not implement ${operation.f}, although its store declares the feature`,
        )
      const common = { position: null, shard: null }
      try {
        return { type: 'ok', ...(await answer), ...common, error: null }
      } catch (thrown) {
        const error = thrown instanceof Error ? thrown : new Error(String(thrown))
        // A read changes nothing, whatever became of it.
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

/** Returns null if the client cannot do such an operation. */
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
          // What is there instead of the expected version, nobody has said.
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

/** A call ended with a read, before it has written anything. */
class ReadError extends Error {}

/** Adds by conditional sets, until one succeeds. Returns null if the client has none. */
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

/** `fetch` has the system's error as the cause of its own. */
const isRefused = (client: StoreClient, error: Error): boolean =>
  client.isRefused?.(error) === true ||
  [error, error.cause].some((one) => one instanceof Error && 'code' in one && one.code === 'ECONNREFUSED')
