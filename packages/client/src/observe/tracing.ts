// Traces single operations on the channel `quorate:command`, and their retries.
import {
  type ErrorCode,
  isPlaceholder,
  QuorateError,
  type Result,
  slotOf,
  withoutDatabase,
} from '@quorate/protocol'
import type { Duration } from '../api/duration.ts'
import { type DatabaseAccess, databaseIn } from '../api/in-database.ts'
import type { OperationEvent, OperationOptions } from '../api/options.ts'
import { commandChannel, retryChannel } from './channels.ts'
import type { CommandTrace } from './traces.ts'

/** Publishes a retry and the error code that caused it. */
export function traceRetry(
  call: { readonly op: string; readonly attempts: number },
  code: ErrorCode | null,
): void {
  if (retryChannel.hasSubscribers) retryChannel.publish({ op: call.op, attempts: call.attempts, code })
}

/** Runs an operation and traces it. `key` must be a private copy that no other code modifies. */
export function traced<T, Options extends OperationOptions<Duration>>(
  key: Uint8Array,
  op: OperationEvent['op'],
  options: Options,
  run: (key: Uint8Array, options: Options) => Promise<T>,
): Promise<T> {
  const context: CommandTrace = {
    'db.system.name': 'quorate',
    'db.operation.name': op,
    ...keyAttributes(key.slice(), databaseIn(options)),
    'quorate.slot': slotOf(key),
  }
  const observer = (event: OperationEvent): void => {
    context['quorate.outcome'] = event.outcome
    context['quorate.attempts'] = event.attempts
    if (event.group !== null) context['quorate.shard'] = event.group
    if (event.code !== null) context['error.type'] = event.code
    if (op === 'get' && event.result !== null) context['quorate.hit'] = isHit(event.result)
    options.observer?.(event)
  }
  contexts.set(observer, context)
  // `tracePromise` publishes whatever its promise settles with, so it gets another promise than the caller, without the value.
  let operation: Promise<T>
  const result = (): Promise<T> => operation
  const start = (): Promise<void> => {
    operation = run(key, { ...options, observer })
    return operation.then(() => undefined, throwWithoutValue)
  }
  return commandChannel.tracePromise(start, context).then(result, result)
}

/** Returns the attributes that name a key. `key` must be a copy. */
export const keyAttributes = (
  key: Uint8Array,
  database: DatabaseAccess | undefined,
): Pick<CommandTrace, 'db.namespace' | 'quorate.key'> =>
  database === undefined
    ? { 'quorate.key': key }
    : { 'db.namespace': String(database.number), 'quorate.key': withoutDatabase(key) }

/** The running traces, by the observer that `traced` has put into their operation's options. */
const contexts = new WeakMap<object, CommandTrace>()

/** Corrects the trace of a read whose entry turned out to be invalidated. */
export function traceMiss({ observer }: OperationOptions<Duration>): void {
  const context = observer && contexts.get(observer)
  if (context !== undefined) context['quorate.hit'] = false
}

const isHit = (result: Result): boolean =>
  result.type === 'entry' && !(result.value.type === 'bytes' && isPlaceholder(result.value.bytes))

/** Replaces the error of a codec, which may quote the value, as `JSON.parse` does. */
function throwWithoutValue(error: unknown): never {
  if (error instanceof QuorateError && error.code === 'VALUE_INVALID')
    throw new QuorateError(error.code, error.outcome, 'the value cannot be decoded')
  throw error
}
