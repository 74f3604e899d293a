// Makes a call on a prefix wait for the client's earlier calls under it, within the timeout of its first request.
import type { Duration } from './api/duration.ts'
import { checkedTimeout, type OperationOptions } from './api/options.ts'
import type { DeadlineScopes } from './compound/deadline-scope.ts'

/** Calls `next` with the rest of the timeout once `earlier` has resolved, or at once if that is null. */
export function afterEarlier<Options extends OperationOptions<Duration>, T>(
  { scopes, timeoutMs }: { readonly scopes: DeadlineScopes; readonly timeoutMs: number },
  earlier: Promise<void> | null,
  options: Options,
  next: (rest: Options) => Promise<T>,
): Promise<T> {
  if (earlier === null) return next(options)
  const limits = { timeoutMs: checkedTimeout(options.timeout, timeoutMs), signal: options.signal }
  return scopes.run(limits, async (scope) => {
    await scope.race(earlier)
    return next({ ...options, ...scope.callOptions() })
  })
}
