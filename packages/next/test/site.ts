// Two processes of an application on one node in memory, which call their handlers in the order in which Next.js does.
import { type Cache, type KeyspaceOptions, QuorateError, resolveCodec } from '@quorate/client'
import { KEEPS_TAG_HEADER, READS_SLICES } from '@quorate/protocol'
import { createTestCache } from '@quorate/testing'
import { createHash } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { onTestFinished } from 'vitest'
import {
  type CacheHandlerOptions,
  createCacheHandler,
  type IncrementalContext,
  type IncrementalValue,
  type UseCacheEntry,
} from '../src/index.ts'

export const PAGE = { kind: 'APP_PAGE' }
export const FETCH = { kind: 'FETCH' }
/** The durations of `revalidateTag(tag, 'max')`. */
export const MAX = { expire: 365 * 86_400 }

export const page = (html: string, tags: readonly string[] = ['news']): IncrementalValue => ({
  ...PAGE,
  html,
  headers: { 'x-next-cache-tags': tags.join() },
})

/** Returns the entry of a function that begins now. */
export const result = (text: string, tags: string[] = ['news']): UseCacheEntry => ({
  value: new Blob([text]).stream(),
  tags,
  timestamp: performance.timeOrigin + performance.now(),
  stale: 300,
  revalidate: 900,
  expire: 3_600,
})

export const incompressible = (bytes: number): Buffer =>
  createHash('shake256', { outputLength: bytes }).digest()

export const unreachable = (): Promise<never> =>
  Promise.reject(new QuorateError('CANNOT_CONNECT', 'not-done', 'no node answers'))

export async function openSite(options: CacheHandlerOptions = {}) {
  const cache = await createTestCache()
  onTestFinished(() => cache.close())
  const near = await cache.connect({ consistency: 'lease', nearCacheBytes: 2 ** 24, codec: 'json' })
  const withHeaders = { ...resolveCodec('raw'), [KEEPS_TAG_HEADER]: true, [READS_SLICES]: true }
  const keys = async (prefix: string): Promise<string[]> => {
    const found = []
    for await (const { key } of cache.keyspace(prefix, { codec: withHeaders }).scan())
      found.push(prefix + key)
    return found
  }
  return { cache, keys, a: openProcess(cache, options), b: openProcess(near, options) }
}

export function openProcess(cache: Cache, options: CacheHandlerOptions = {}, buildId = 'build-1') {
  const build = mkdtempSync(path.join(tmpdir(), 'quorate-next-build-'))
  onTestFinished(() => rmSync(build, { recursive: true }))
  writeFileSync(path.join(build, 'BUILD_ID'), buildId)
  const errors: string[] = []
  const link: Link = { intercept: null }
  const handler = createCacheHandler(intercepted(cache, link), {
    timeout: '1m',
    onError: ({ message }) => errors.push(message),
    ...options,
  })
  const request = (_requestHeaders = {}) =>
    new handler({ serverDistDir: path.join(build, 'server'), _requestHeaders })
  /** Begins a request with a read of the key, and returns the request's handler. */
  const begin = async (key: string, context: IncrementalContext = PAGE) => {
    const begun = request()
    await begun.get(key, context)
    return begun
  }
  const render = async (key: string, value: IncrementalValue | null, context: IncrementalContext = PAGE) =>
    (await begin(key, context)).set(key, value, context)
  const read = (key: string, context: IncrementalContext = PAGE) => request().get(key, context)
  return { build, handler, errors, link, request, begin, render, read }
}

interface Link {
  /** Runs in place of each operation of the process, so that a test can fail or delay it. `run` can add options. */
  intercept: ((method: string, run: (options?: object) => Promise<unknown>) => Promise<unknown>) | null
}

function intercepted(cache: Cache, link: Link): Cache {
  const keyspace = (prefix: string, options: KeyspaceOptions) =>
    new Proxy(cache.keyspace(prefix, options), {
      get:
        (target, method: string) =>
        (...args: unknown[]) => {
          const run = (added?: object): Promise<unknown> =>
            Reflect.apply(
              Reflect.get(target, method),
              target,
              added ? args.with(args.length - 1, { ...(args.at(-1) as object), ...added }) : args,
            )
          return link.intercept?.(method, run) ?? run()
        },
    })
  return { keyspace } as Cache
}
