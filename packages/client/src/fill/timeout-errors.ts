// The errors of a `getOrSet` that timed out. They name the loader: users would look for the cause in the cluster.
import { QuorateError } from '@quorate/protocol'

const HINT =
  'the timeout covers the loader: give getOrSet a timeout that is longer than its loader takes, up to 60,000 ms'

/** The caller's own loader did not end in time. */
export function loaderTimeout(timeoutMs: number): QuorateError {
  return timeoutError('the loader', timeoutMs)
}

/** Another caller's loader did not end in time. */
export function waiterTimeout(timeoutMs: number): QuorateError {
  return timeoutError('another caller’s loader', timeoutMs)
}

function timeoutError(whose: string, timeoutMs: number): QuorateError {
  const message = `${whose} took longer than the timeout of ${timeoutMs} ms`
  return new QuorateError('TIMEOUT', 'not-done', message, { hint: HINT })
}
