// Reads the pages and route handlers that `next build` has rendered. The caller decides whether they are still valid.
//
// A page from the build is rendered again at its first request in these cases:
// - One of its tags was invalidated since the build, or shortly before it. For a tag that no cached entry has yet, other invalidations
//   can count too.
// - The build is older than `ttl` or than the page's `revalidate`, or the cluster is away.
// - The cluster has no record that a process used the `prefix` before the build.
//
// During `next build`, the handler writes `quorate-build.json` into the build, with a random ID and the time. After a miss, it stores the
// build's page with `ifAbsent` and reads it back, which checks the tags. A page from the build also has the tag
// `quorate-built:PATH`, which `res.revalidate()` invalidates. The empty shell of a dynamic route is always read from the build, with its
// data removed, because Next.js cannot render it at run time.
import { readFile } from 'node:fs/promises'
import path from 'node:path'
import type { Build } from './build.ts'
import type { IncrementalContext, IncrementalEntry, IncrementalValue } from './next-types.ts'
import { fileOf, routeOf } from './page-keys.ts'

interface PageMeta {
  readonly status?: number
  readonly headers?: unknown
  readonly postponed?: string
  readonly segmentPaths?: readonly string[]
  readonly routeCache?: { readonly key: string; readonly isFallback?: boolean }
}

/** Resolves with null if the build has no such page. */
export async function readBuildPage(
  build: Build,
  key: string,
  context: IncrementalContext,
): Promise<IncrementalEntry | null> {
  const route = routeOf(key)
  const age = { lastModified: build.startedAtMs ?? 1, cacheControl: build.lifetimeOf(route) }
  if (context.kind === 'PAGES' && build.wasNotFound(route)) return { value: null, ...age }
  // A visitor chooses the path, so only the build's own routes and the patterns of its shells may reach the file system.
  if (!build.hasRendered(route) && !build.hasPattern(route)) return null
  const value = await readValue(build, key, context).catch(() => null)
  return value && { value, ...age }
}

/** Returns the application's 404 as a page of the App Router. The build has no file for it if it is rendered for each request. */
export async function readNotFoundPage({ serverDistDir }: Build): Promise<IncrementalValue> {
  const html = await readFile(path.join(serverDistDir, 'app', '_not-found.html'), 'utf8').catch(() => '404')
  return { kind: 'APP_PAGE', status: 404, html }
}

async function readValue(
  { serverDistDir }: Build,
  key: string,
  { kind, isFallback = false, isRoutePPREnabled = false }: IncrementalContext,
): Promise<IncrementalValue | null> {
  const file = path.join(serverDistDir, kind === 'PAGES' ? 'pages' : 'app', fileOf(key))
  const read = (suffix: string): Promise<Buffer> => readFile(file + suffix)
  const meta = JSON.parse(String(await read('.meta'))) as PageMeta
  const { status, headers, postponed, segmentPaths, routeCache } = meta
  const isPartial = isRoutePPREnabled && typeof postponed === 'string'
  // Two routes can match one path, and the file belongs to only one of them.
  if (routeCache?.key !== key || (routeCache.isFallback !== isFallback && !isPartial)) return null
  if (kind === 'APP_ROUTE') return { kind, status, headers, body: await read('.body') }
  const html = String(await read('.html'))
  if (kind === 'PAGES') {
    const pageData: unknown = isFallback ? {} : JSON.parse(String(await read('.json')))
    return { kind, status, headers, html, pageData }
  }
  const readSegment = async (name: string): Promise<[string, Buffer]> => [
    name,
    await read(`.segments${name}.segment.rsc`),
  ]
  return {
    kind: 'APP_PAGE',
    status,
    headers,
    html,
    postponed,
    rscData: isFallback || isPartial ? undefined : await read('.rsc'),
    segmentData: segmentPaths && new Map(await Promise.all(segmentPaths.map(readSegment))),
  }
}
