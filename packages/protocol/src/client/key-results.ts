// Converts between the result of each key and the end of a whole `setMany` or `delMany` (docs/guide/client.md, "Many keys").
import { QuorateError } from '../errors/errors.ts'

/**
 * Returns the results if no key has failed.
 * @throws QuorateError with the code of a failed key, and with `results`. It is `not-done` only if every key is, because a caller who reads
 * `not-done` relies on nothing having changed.
 */
export function requireAllKeys<Key, Result>(results: Map<Key, Result | QuorateError>): Map<Key, Result> {
  const failures: QuorateError[] = []
  for (const result of results.values()) if (result instanceof QuorateError) failures.push(result)
  const failure = failures.find(({ outcome }) => outcome === 'unknown') ?? failures[0]
  if (failure === undefined) return results as Map<Key, Result>
  const { code, message, hint, operation, key } = failure
  const outcome = failures.length < results.size ? 'unknown' : failure.outcome
  const summary = `${failures.length} of ${results.size} keys failed (see error.results): ${message}`
  const error = new QuorateError(code, outcome, summary, { cause: failure, hint })
  throw withResults(Object.defineProperty(Object.assign(error, { operation }), 'key', hidden(key)), results)
}

/** Sets the `results` of an error that no other call can get. */
export const withResults = (error: QuorateError, results: ReadonlyMap<unknown, unknown>): QuorateError =>
  Object.defineProperty(error, 'results', hidden(results))

/** Loggers print the enumerable fields, and a key can be a secret. */
const hidden = (value: unknown): PropertyDescriptor => ({ value, writable: true, configurable: true })

/** Resolves with the result or the error of each key. Rejects only if the call was refused as a whole. */
export const resultsByKey = <Key, Result>(
  call: Promise<ReadonlyMap<Key, Result>>,
): Promise<ReadonlyMap<Key, Result | QuorateError>> =>
  call.catch((error: unknown) => {
    if (!(error instanceof QuorateError) || error.results === undefined) throw error
    return error.results as ReadonlyMap<Key, Result | QuorateError>
  })
