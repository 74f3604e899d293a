// Traces the calls of the application on the channel `quorate:call` (docs/guide/observing.md, "Traces").
import { QuorateError } from '@quorate/protocol'
import { isError } from '@quorate/runtime'
import type { DatabaseAccess } from '../api/in-database.ts'
import type { LimitResult } from '../api/limit.ts'
import { tryCall, withNamedRejection } from '../api/named-error.ts'
import type { Key } from '../api/options.ts'
import type { Entry } from '../api/results.ts'
import { isBytes } from '../values/realm.ts'
import { inCurrentContext } from './async-context.ts'
import { callChannel } from './channels.ts'
import type { CallTrace } from './traces.ts'
import { keyAttributes } from './tracing.ts'

export type TracedMethod = CallTrace['db.operation.name']
type Ending = Pick<CallTrace, 'quorate.outcome' | 'error.type'>

/**
 * Runs a call, and turns an exception of `start` into a rejection. `start` gets the trace, in which it may note an outcome that its result
 * does not show, or undefined without a subscriber. It must not call a traced method, because that would be no call of the application.
 */
export function traceCall<T>(
  method: TracedMethod,
  key: Key | undefined,
  start: (trace?: CallTrace) => Promise<T>,
  database?: DatabaseAccess,
): Promise<T> {
  if (!callChannel.hasSubscribers) return tryCall(method, key, start)
  const trace: CallTrace = {
    'db.system.name': 'quorate',
    'db.operation.name': method,
    ...attributesOf(key, database),
  }
  const resolved = (result: T): void => {
    trace['quorate.outcome'] ??= outcomeOf(method, result)
  }
  const rejected = (error: unknown): never => {
    Object.assign(trace, failureOf(error))
    throw withoutValue(error)
  }
  // `tracePromise` publishes whatever its promise settles with, so it gets another promise than the caller.
  let call: Promise<T>
  const result = (): Promise<T> => call
  const run = (): Promise<void> => {
    call = tryCall(method, key, () => start(trace))
    return call.then(resolved, rejected)
  }
  return callChannel.tracePromise(run, trace).then(result, result)
}

/** Runs a call that consists of several operations, whose errors would otherwise name those operations. */
export function traceCompoundCall<T>(
  method: TracedMethod,
  key: Key | undefined,
  start: () => Promise<T>,
  database?: DatabaseAccess,
): Promise<T> {
  return traceCall(method, key, () => withNamedRejection(start(), method, key), database)
}

/** Traces a scan as one call, from the request for its first entry until the iteration ends or is left. */
export async function* traceScan<T>(
  prefix: Key,
  entries: AsyncGenerator<T, void, undefined>,
  database?: DatabaseAccess,
): AsyncGenerator<T, void, undefined> {
  let next = (): Promise<IteratorResult<T, void>> => entries.next()
  let end: ((ending?: Promise<never>) => void) | undefined
  const traced = traceCall(
    'scan',
    prefix,
    () => {
      // The application asks for each entry in its own context, but the pages belong to the scan.
      next = inCurrentContext(next)
      return new Promise<void>((resolve) => void (end = resolve))
    },
    database,
  )
  try {
    for (let step = await next(); step.done !== true; step = await next()) yield step.value
  } catch (error) {
    end?.(Promise.reject(error))
  } finally {
    await entries.return()
    end?.()
    // This throws the scan's error, after the subscribers have seen it.
    await traced
  }
}

/** Copies the key without checking it, because the call itself refuses an invalid key. */
function attributesOf(
  key: Key | undefined,
  database: DatabaseAccess | undefined,
): Pick<CallTrace, 'db.namespace' | 'quorate.key'> {
  if (typeof key === 'string') return keyAttributes(encoder.encode(key), database)
  if (isBytes(key)) return keyAttributes(new Uint8Array(key), database)
  return database === undefined ? {} : { 'db.namespace': String(database.number) }
}

const encoder = new TextEncoder()

const conditionalWrites: ReadonlySet<TracedMethod> = new Set([
  'set',
  'del',
  'touch',
  'persist',
  'transact',
  'update',
])

function outcomeOf(method: TracedMethod, result: unknown): NonNullable<CallTrace['quorate.outcome']> {
  if (method === 'has') return result === true ? 'hit' : 'miss'
  if (method === 'getEntry' && (result as Entry | undefined)?.stale === true) return 'stale'
  if (method === 'get' || method === 'getEntry') return result === undefined ? 'miss' : 'hit'
  if (method === 'limit') {
    const { allowed, away } = result as LimitResult
    return away === true ? 'away' : allowed ? 'ok' : 'refused'
  }
  const isRefused = conditionalWrites.has(method) && (result as { applied?: boolean }).applied === false
  return isRefused ? 'not-applied' : 'ok'
}

function failureOf(error: unknown): Ending {
  if (error instanceof QuorateError) return { 'quorate.outcome': error.outcome, 'error.type': error.code }
  return { 'quorate.outcome': 'threw', 'error.type': isError(error) ? error.name : '_OTHER' }
}

/** Returns the error for the trace. The error of a codec, a loader or another callback may quote a value, also as a `cause`. */
function withoutValue(error: unknown): Error {
  if (!(error instanceof QuorateError)) return new Error("the application's function threw an error")
  const { code, outcome, message, hint } = error
  if (code === 'VALUE_INVALID')
    return new QuorateError(code, outcome, 'the value cannot be encoded or decoded')
  return error.cause === undefined ? error : new QuorateError(code, outcome, message, { hint })
}
