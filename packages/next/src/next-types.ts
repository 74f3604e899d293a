// The parts of Next.js's handler interfaces that the adapter uses. They are declared here, so that Next.js is not a dependency.

/** Both handlers in one value: Next.js constructs it for `cacheHandler`, and calls its static methods for `cacheHandlers`. */
export interface NextCacheHandler extends UseCacheHandler {
  /** Next.js constructs several handlers for each request. */
  new (context: HandlerContext): IncrementalCacheHandler
}

/** The argument of a handler's constructor. */
export interface HandlerContext {
  /** The folder `server` of the build. */
  readonly serverDistDir?: string | undefined
  /** The headers of the request. */
  readonly _requestHeaders?: Readonly<Record<string, unknown>> | undefined
}

/** The handler of pages, routes, images, `fetch` and `unstable_cache`. */
export interface IncrementalCacheHandler {
  /** Resolves with null on a miss, and on any failure. */
  get(key: string, context: IncrementalContext): Promise<IncrementalEntry | null>
  /** Stores the value. Null stands for a page that was not found. */
  set(key: string, value: IncrementalValue | null, context: IncrementalContext): Promise<void>
  /** Invalidates the tags in both handlers. */
  revalidateTag(tags: string | readonly string[], durations?: Lifetime): Promise<void>
  /** Does nothing, because the handler keeps no entries for a request. */
  resetRequestCache(): void
}

/** Describes one read or write. */
export interface IncrementalContext {
  /** For example `APP_PAGE` or `FETCH`. */
  readonly kind?: string | undefined
  /** The tags of a `fetch`. */
  readonly tags?: readonly string[] | undefined
  /** The tags of the route that reads a `fetch` entry. */
  readonly softTags?: readonly string[] | undefined
  /** The age in seconds at which the reader of a `fetch` entry reloads it. */
  readonly revalidate?: number | false | undefined
  /** Whether the page is the fallback of a dynamic route. */
  readonly isFallback?: boolean | undefined
  /** Whether the route is prerendered partially. */
  readonly isRoutePPREnabled?: boolean | undefined
  /** The lifetime of a page that is written. */
  readonly cacheControl?: Lifetime | undefined
}

/** A page, a response or an image. */
export interface IncrementalValue {
  /** Determines the other fields. */
  readonly kind: string
  /** The content. */
  readonly [field: string]: unknown
}

/** A value with its age. */
export interface IncrementalEntry {
  /** The value as it was set. */
  readonly value: IncrementalValue | null
  /** When the value was set, in ms since the epoch. */
  readonly lastModified: number
  /** The lifetime of a page. Only the process that rendered the page would otherwise know it. */
  readonly cacheControl?: Lifetime | undefined
}

/** Ages in seconds. */
export interface Lifetime {
  /** After this time, Next.js reloads the value in the background. */
  readonly revalidate?: number | false | undefined
  /** After this time, Next.js no longer serves the value. */
  readonly expire?: number | undefined
}

/** The handler of `'use cache'`. */
export interface UseCacheHandler {
  /** Resolves with undefined on a miss, and on any failure. `softTags` are the tags of the route that reads. */
  get(key: string, softTags: readonly string[]): Promise<UseCacheEntry | undefined>
  /** Stores the entry, unless its stream fails. */
  set(key: string, pendingEntry: Promise<UseCacheEntry>): Promise<void>
  /** Invalidates the tags in both handlers. */
  updateTags(tags: readonly string[], durations?: Lifetime): Promise<void>
  /** The name and form of `updateTags` in Next.js 15. */
  expireTags?(...tags: string[]): Promise<void>
  /** Does nothing, because every read checks its tags. */
  refreshTags(): Promise<void>
  /** Resolves with Infinity, which leaves the check of `softTags` to `get`. */
  getExpiration(): Promise<number>
}

/** The result of a `'use cache'` function. */
export interface UseCacheEntry {
  /** The serialized result. It can be read once. */
  readonly value: ReadableStream<Uint8Array>
  /** The function's tags, including those of the entries that it read. */
  readonly tags: string[]
  /** When the function began, in ms since the epoch. */
  readonly timestamp: number
  /** How many seconds a browser may keep the result. */
  readonly stale: number
  /** The age in seconds at which Next.js reloads the result in the background. */
  readonly revalidate: number
  /** The age in seconds at which Next.js no longer serves the result. */
  readonly expire: number
}
