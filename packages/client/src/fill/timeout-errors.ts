// The timeout errors of `getOrSet`. They mention the loader, because users would otherwise blame the cluster.
import { QuorateError } from '@quorate/protocol'

const HINT =
  'the timeout covers the loader: give getOrSet a timeout that is longer than its loader takes, up to 60,000 ms, ' +
  'or set keepLoading, so that the load continues and stores its value for later calls'

export const QUEUE_HINT = 'give getOrSet a longer timeout, or make fewer calls at once'

/** Returns the error for a caller whose own loader timed out. */
export function loaderTimeout(timeoutMs: number): QuorateError {
  return timeoutError('the loader', timeoutMs)
}

/** Returns the error for a caller that timed out waiting for another caller's loader. */
export function waiterTimeout(timeoutMs: number): QuorateError {
  return timeoutError('another caller’s loader', timeoutMs)
}

/** Returns the error for a caller that timed out in the lease queue. */
export function queueTimeout(timeoutMs: number): QuorateError {
  const message = `the call waited behind the other misses of this client for its timeout of ${timeoutMs} ms`
  return new QuorateError('TIMEOUT', 'not-done', message, { hint: QUEUE_HINT })
}

function timeoutError(whose: string, timeoutMs: number): QuorateError {
  const message = `${whose} took longer than the timeout of ${timeoutMs} ms`
  return new QuorateError('TIMEOUT', 'not-done', message, { hint: HINT })
}
