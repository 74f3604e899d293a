// Builds the cache handlers of Next.js on a client (docs/guide/next.md).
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
