// Gives an error the `operation` and `key` of the call that failed (docs/guide/errors.md).
import { isUtf8 } from 'node:buffer'
import { offHeap, QuorateError, withResults } from '@quorate/protocol'
import { isBytes } from '../values/realm.ts'
import { ownKey } from './key.ts'
import type { Key } from './options.ts'

/** The errors that a function of the application has thrown, such as a loader. The enclosing call passes them on unchanged. */
const callbackErrors = new WeakSet<QuorateError>()

/** Records that a function of the application has thrown the error, and returns it. */
export function callbackError(error: unknown): unknown {
  if (error instanceof QuorateError) callbackErrors.add(error)
  return error
}

/** The client throws no subclass, so one comes from the application, for example from its codec. */
export const isClientError = (error: unknown): error is QuorateError =>
  error instanceof QuorateError && error.constructor === QuorateError && !callbackErrors.has(error)

/** Returns a copy of the error that names the call. The original may reach other calls too, for example after a shared lookup of a tag. */
export function namedError<Thrown>(error: Thrown, operation: string, key?: Key): Thrown | QuorateError {
  if (!isClientError(error)) return error
  // A call on many keys keeps the key that has failed.
  if (error.operation === operation && key === undefined) return error
  const { code, outcome, message } = error
  const copy = new QuorateError(code, outcome, message, 'cause' in error ? { cause: error.cause } : {})
  if (error.results !== undefined) withResults(copy, error.results)
  // The copy keeps its own stack, which shows who awaits this call.
  return nameInPlace(Object.assign(copy, error), operation, key)
}

/** Like `namedError`, for an error that no other call can get. */
export function nameInPlace<Thrown>(error: Thrown, operation: string, key: Key | undefined): Thrown {
  if (!isClientError(error)) return error
  Object.assign(error, { operation })
  // Loggers print the enumerable fields, and a key can be a secret, such as the id of a session.
  if (typeof key === 'string' || isBytes(key))
    Object.defineProperty(error, 'key', {
      value: ownKey(key),
      enumerable: false,
      writable: true,
      configurable: true,
    })
  return error
}

/** Like `nameInPlace`, where only the stored bytes of the key are left. */
export const nameByStoredKey = (error: QuorateError, operation: string, key: Uint8Array): QuorateError =>
  nameInPlace(error, operation, isUtf8(offHeap(key)) ? Buffer.from(key).toString() : key)

/** Names the call in the rejection, if `result` is a promise. That costs another promise, so a single request names its own errors. */
export function withNamedRejection<T>(result: T, operation: string, key: Key | undefined): T {
  return result instanceof Promise ? (result.catch(rethrowNamed(operation, key)) as T) : result
}

const rethrowNamed =
  (operation: string, key: Key | undefined) =>
  (error: unknown): never => {
    throw namedError(error, operation, key)
  }

/** Calls `start`, and turns a synchronous exception into a rejection that names the call. */
export function tryCall<T>(operation: string, key: Key | undefined, start: () => Promise<T>): Promise<T> {
  try {
    return start()
  } catch (error) {
    return Promise.reject(namedError(error, operation, key))
  }
}
