// Runs the operations of a workload on a Quorate client. Each call becomes one outcome, with the position that the client's observer got.
import { type Cache, connect, type ConnectOptions, type OperationEvent } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { type Seen, unanswered } from './history.ts'
import type { PlannedOperation } from './plan.ts'
import type { Outcome, WorkloadClient } from './worker.ts'

const nothing: Seen = { value: null, version: null }

export interface QuorateWorkload extends WorkloadClient {
  readonly cache: Cache
}

/** Resolves when the cluster has answered once; rejects as `connect` does. */
export async function connectQuorate(
  endpoints: readonly string[],
  options: ConnectOptions = {},
): Promise<QuorateWorkload> {
  const cache = await connect(endpoints, options)
  return { cache, execute: (operation) => execute(cache, operation), close: () => cache.close() }
}

async function execute(cache: Cache, operation: PlannedOperation): Promise<Outcome> {
  const events: OperationEvent[] = []
  const observer = (event: OperationEvent): void => void events.push(event)
  try {
    const { seen, applied, expiresAt } = await call(cache, operation, observer)
    const [event] = events
    return {
      type: 'ok',
      applied,
      seen,
      position: event?.position ?? null,
      shard: event?.group ?? null,
      error: null,
      ...(expiresAt === undefined ? {} : { expiresAt }),
      ...(event?.age === undefined ? {} : { age: event.age }),
    }
  } catch (error) {
    // Any other error is a bug of the client, not an outcome: it must not pass for "did not happen".
    if (!(error instanceof QuorateError)) throw error
    return unanswered(error.outcome === 'not-done' ? 'fail' : 'info', error.code)
  }
}

async function call(
  cache: Cache,
  { f, key, argument, expectedVersion, ttl, how, maxAge, timeout }: PlannedOperation,
  observer: (event: OperationEvent) => void,
): Promise<{
  readonly seen: Seen | null
  readonly applied: boolean
  readonly expiresAt?: number | undefined
}> {
  const common = timeout === undefined ? { observer } : { observer, timeout }
  switch (f) {
    case 'get': {
      const entry = await cache.getEntry(key, { ...common, consistency: how, maxAge })
      if (entry === undefined) return { seen: nothing, applied: false }
      return {
        seen: { value: plain(entry.value), version: entry.version },
        applied: false,
        expiresAt: entry.expiresAt,
      }
    }
    case 'set': {
      const { version } = await cache.set(key, argument, { ...common, ttl })
      return { seen: { value: argument, version }, applied: true }
    }
    case 'cas': {
      const condition = expectedVersion === 0 ? { ifAbsent: true } : { ifVersion: expectedVersion ?? 0 }
      const result = await cache.set<string | number | null>(key, argument, { ...common, ...condition })
      if (result.applied) return { seen: { value: argument, version: result.version }, applied: true }
      if (result.version === 0) return { seen: nothing, applied: false }
      // A repeated answer may come without the value. Only the version was seen then, which proves less.
      if (result.valueOmitted === true) return { seen: null, applied: false }
      return { seen: { value: plain(result.value), version: result.version }, applied: false }
    }
    case 'del': {
      const existed = await cache.del(key, common)
      return { seen: nothing, applied: existed }
    }
    case 'touch':
    case 'persist': {
      let version = 0
      const options = {
        ...common,
        observer: (event: OperationEvent) => {
          observer(event)
          if (event.result?.type === 'touched') ({ version } = event.result)
        },
      }
      const found = f === 'touch' ? cache.touch(key, ttl ?? 0, options) : cache.persist(key, options)
      return (await found)
        ? { seen: { value: null, version }, applied: true }
        : { seen: nothing, applied: false }
    }
    case 'incr': {
      let version: number | null = null
      const sum = await cache.incr(key, Number(argument), {
        ttl,
        ...common,
        observer: (event) => {
          observer(event)
          if (event.result?.type === 'counted') version = event.result.version
        },
      })
      return { seen: { value: sum, version }, applied: true }
    }
  }
}

/** Checks that a value is one that this workload writes: a string or an integer. */
function plain(value: unknown): string | number {
  if (typeof value === 'string' || typeof value === 'number') return value
  throw new Error(`a value that nobody wrote: ${JSON.stringify(value)}`)
}
