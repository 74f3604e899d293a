// Runs workload operations on a Quorate client. Each call yields one outcome, which includes the position reported to the client's
// observer.
import { type Cache, connect, type ConnectOptions, type OperationEvent } from '@quorate/client'
import { QuorateError, type RawClient } from '@quorate/protocol'
import type { Batcher } from '@quorate/redis'
import { createRealClock, createRealTimers, idleMsOf } from '@quorate/runtime'
import { noEntry } from '../history/history.ts'
import type { PlannedOperation } from '../history/plan.ts'
import { type BatchTally, createBatcher } from './port-batches.ts'
import { type Outcome, unanswered, type WorkloadClient } from './client.ts'

export interface QuorateWorkload extends WorkloadClient {
  readonly cache: Cache
  readonly batcher: Batcher
}

/** Resolves when the cluster has answered once; rejects as `connect` does. */
export async function connectQuorate(
  endpoints: readonly string[],
  options: ConnectOptions = {},
  tally: BatchTally = {},
): Promise<QuorateWorkload> {
  const cache = await connect(endpoints, options)
  // Under faults, leases expire before their writes. Without a listener, every client would print a warning.
  cache.on('error', () => undefined)
  const { timers = createRealTimers(), clock = createRealClock() } = options.runtime ?? {}
  const pacing = { timers, now: (): number => clock.monotonicMs(), idleMs: (): number => idleMsOf(clock) }
  const batcher = createBatcher(cache as unknown as RawClient, pacing, tally)
  // Workloads close a client to end its calls, and some do so to close a session amid its writes.
  const close = (): Promise<void> => cache.close({ timeout: 0 })
  return { cache, batcher, execute: (operation) => executeOn(cache, operation), close }
}

/** Converts between the short values of the history and the values that the cache stores. */
export interface ValueForm {
  write<Sent>(argument: PlannedOperation['argument'], send: (value: unknown) => Sent): Sent
  read(value: unknown): string | number
}

const plainForm: ValueForm = { write: (argument, send) => send(argument), read: plain }

export async function executeOn(
  cache: Cache,
  operation: PlannedOperation,
  form: ValueForm = plainForm,
): Promise<Outcome> {
  const events: OperationEvent[] = []
  try {
    const answer = await call(cache, operation, form, events)
    const { position = null, group: shard = null, age, attempts } = events[0] ?? {}
    const source = { ...(age === undefined ? {} : { age }), ...sourceOf(attempts) }
    return { type: 'ok', ...answer, position, shard, error: null, ...source }
  } catch (error) {
    // Any other error is a bug in the client, and must not be recorded as an operation that did not happen.
    if (!(error instanceof QuorateError)) throw error
    // A `del` that the client will repeat rejects as `unknown`. A repeat spares every entry that these operations write, so only the first
    // attempt counts. Otherwise a repeat that removed such an entry would pass for that attempt.
    const { outcome } = (operation.f === 'del' ? events[0] : undefined) ?? error
    return unanswered(outcome === 'not-done' ? 'fail' : 'info', error.code)
  }
}

/** Marks a result as served by the near cache if no attempt was sent to a node. */
export const sourceOf = (attempts: number | undefined): Pick<Outcome, 'isFromMemory'> =>
  attempts === 0 ? { isFromMemory: true } : {}

/** Executes the operation and appends the client's observer events to `events`. */
async function call(
  cache: Cache,
  { f, key, argument, expectedVersion, ttl, how, maxAge, timeout }: PlannedOperation,
  form: ValueForm,
  events: OperationEvent[],
): Promise<Pick<Outcome, 'seen' | 'applied' | 'expiresAt'>> {
  const observer = (event: OperationEvent): void => void events.push(event)
  const common = timeout === undefined ? { observer } : { observer, timeout }
  switch (f) {
    case 'get': {
      const entry = await cache.getEntry(key, { ...common, consistency: how ?? 'linearizable', maxAge })
      if (entry === undefined) return { seen: noEntry, applied: false }
      const { value, version, expiresAt } = entry
      return {
        seen: { value: form.read(value), version },
        applied: false,
        ...(expiresAt === undefined ? {} : { expiresAt }),
      }
    }
    case 'set': {
      const { version } = await form.write(argument, (value) => cache.set(key, value, { ...common, ttl }))
      return { seen: { value: argument, version }, applied: true }
    }
    case 'cas': {
      const condition = expectedVersion === 0 ? { ifAbsent: true } : { ifVersion: expectedVersion ?? 0 }
      const result = await form.write(argument, (value) => cache.set(key, value, { ...common, ...condition }))
      if (result.applied) return { seen: { value: argument, version: result.version }, applied: true }
      if (result.version === 0) return { seen: noEntry, applied: false }
      // The response to a retried write may omit the value. A version without its value is an incomplete observation, so it is not
      // recorded.
      if (result.valueOmitted === true) return { seen: null, applied: false }
      return { seen: { value: form.read(result.value), version: result.version }, applied: false }
    }
    case 'del': {
      const existed = await cache.del(key, common)
      return { seen: noEntry, applied: existed }
    }
    case 'touch':
    case 'persist': {
      const applied = await (f === 'touch' ? cache.touch(key, ttl ?? 0, common) : cache.persist(key, common))
      return { seen: applied ? { value: null, version: versionIn(events) } : noEntry, applied }
    }
    case 'incr': {
      const sum = await cache.incr(key, Number(argument), { ...common, ttl })
      return { seen: { value: sum, version: versionIn(events) }, applied: true }
    }
  }
}

/** Returns the key's version after `touch`, `persist` or `incr`. These methods report it only to the observer. */
function versionIn(events: readonly OperationEvent[]): number | null {
  for (const { result } of events)
    if (result?.type === 'touched' || result?.type === 'counted') return result.version
  return null
}

/** Checks that a value is one that this workload writes: a string or an integer. */
function plain(value: unknown): string | number {
  if (typeof value === 'string' || typeof value === 'number') return value
  throw new Error(`read a value that was never written: ${JSON.stringify(value)}`)
}

export function isQuorate(client: object): client is QuorateWorkload {
  return 'cache' in client
}
