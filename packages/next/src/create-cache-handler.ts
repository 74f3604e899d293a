// Builds the cache handlers of Next.js on a client (docs/guide/next.md).
//
// The handlers behave as follows in rare cases:
// - A stale page can outlast a profile's `expire`, until a render succeeds. This happens if the page's render began between two
//   simultaneous invalidations. A tag's later profile can also extend the time, even after it has ended.
//   After a failed render, Next.js pauses for 3 to 30 s.
// - A render that overlaps `res.revalidate()` does not replace its page.
// - After a `revalidatePath`, the first visit of a new path can reload the data that it shares with other pages.
// - With `partialPrefetching`, a page that awaits `params` outside `Suspense` is prefetched only once it is cached.
// - After one read has taken `timeout`, the process waits for no read or write until a read succeeds again. An invalidation waits for the
//   client's own `timeout`, and so may the read of a large page.
// The key of a page begins with the prefix, `page:` and the page's path.
import { type Cache, type Duration, durationMs, QuorateError } from '@quorate/client'
import { Application } from './application.ts'
import { HandlerStore } from './handler-store.ts'
import { QuorateIncrementalHandler } from './incremental-handler.ts'
import type { HandlerContext, NextCacheHandler } from './next-types.ts'
import { createReporter } from './reporter.ts'
import { createUseCacheHandler } from './use-cache-handler.ts'

/** Options of {@link createCacheHandler}. */
export interface CacheHandlerOptions {
  /** The prefix of all keys, and the `tagScope`. Give each application its own. Default `next:`. */
  readonly prefix?: string | undefined
  /** The longest time that an entry is kept, up to 365 days. Default: 7 days. */
  readonly ttl?: Duration | undefined
  /** How long a request waits for a read or write before it goes on without the cache, up to a minute. Default: 1 s. */
  readonly timeout?: Duration | undefined
  /** Gets each failure, and the warning about an unsupported Next.js. Default: prints each kind at most once in 10 s. */
  readonly onError?: ((error: Error) => void) | undefined
}

/**
 * Returns the default export for the file that `cacheHandler` and `cacheHandlers` name in the configuration of Next.js. Connect the
 * client with `lazy`, so that the application builds and starts without the cluster.
 * @throws QuorateError `ARGUMENT_INVALID`, `not-done`.
 */
export function createCacheHandler(cache: Cache, options: CacheHandlerOptions = {}): NextCacheHandler {
  if (typeof cache?.keyspace !== 'function')
    throw argumentInvalid('createCacheHandler needs a client: pass the result of "await connect()"')
  const store = new HandlerStore(cache, {
    prefix: options.prefix ?? 'next:',
    ttlMs: checkedMs(options.ttl ?? '7d', 'ttl', '365d'),
    timeoutMs: checkedMs(options.timeout ?? '1s', 'timeout', '1m'),
    report: createReporter(options.onError),
  })
  const applications = new Map<string | undefined, Application>()
  const applicationOf = ({ serverDistDir }: HandlerContext): Application => {
    const application = applications.get(serverDistDir) ?? new Application(serverDistDir, store)
    applications.set(serverDistDir, application)
    return application
  }
  class QuorateCacheHandler extends QuorateIncrementalHandler {
    constructor(context: HandlerContext) {
      super(store, applicationOf(context), context)
    }
  }
  return Object.assign(QuorateCacheHandler, createUseCacheHandler(store))
}

function checkedMs(duration: Duration, name: string, max: Duration): number {
  const ms = durationMs(duration, name)
  if (ms > 0 && ms <= durationMs(max, name)) return ms
  throw argumentInvalid(`${name} must be greater than 0 and at most ${max}, got ${duration}`)
}

const argumentInvalid = (message: string): QuorateError =>
  new QuorateError('ARGUMENT_INVALID', 'not-done', message)
