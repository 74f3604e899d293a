// The handler of pages, routes, images and `fetch`, which Next.js's option `cacheHandler` names.
//
// A page replaces only the version that its request has read first, or the page of an older render. A render for `res.revalidate()` counts
// as newer than any other; otherwise the clocks decide. The rules for moments rely on behaviour that Next.js does not document. For
// example, a render that joins an older call gets the same array of tags as the handler.
import type { Moment } from '@quorate/client'
import { KeyMap } from '@quorate/protocol'
import type { Application } from './application.ts'
import { readBuildPage, readNotFoundPage } from './build-pages.ts'
import type { Build } from './build.ts'
import type { ReplaceCondition } from './chunked-store.ts'
import { readEmptyShell } from './empty-shell.ts'
import type { EntryId, HandlerStore, Hit } from './handler-store.ts'
import { asStale, fromStored, tagsOf, toStored } from './incremental-values.ts'
import { nowMs } from './moment-log.ts'
import type {
  HandlerContext,
  IncrementalCacheHandler,
  IncrementalContext,
  IncrementalEntry,
  IncrementalValue,
  Lifetime,
} from './next-types.ts'
import { routeOf } from './page-keys.ts'
import type { StaleRead } from './stale-reads.ts'
import { builtTag, withoutMoments } from './tags.ts'

interface StoredEntry extends IncrementalEntry {
  /** Set if Next.js has written the entry back after a failed render. Its `cacheControl` then holds the pause before the next render. */
  readonly isRetained?: true
}

/**
 * The moment of each value that was served. After a failed render, Next.js writes back the value that it read, and that value would become
 * fresh if it got a new moment.
 */
const servedMoments = new WeakMap<IncrementalValue, Moment | undefined>()

export class QuorateIncrementalHandler implements IncrementalCacheHandler {
  readonly #store: HandlerStore
  readonly #application: Application
  /** Whether `res.revalidate()` has sent the request. */
  readonly #isOnDemand: boolean
  readonly #createdAtMs = nowMs()
  /** When the request's first read ended. A later read does not count, because the render may have loaded data by then. */
  #firstReadAtMs: number | undefined
  /** Maps each key that the request has read to a time before its load. */
  readonly #loadStartsMs = new KeyMap<string, number>()
  /** The version that the request's first read of each page has found. A later read can find a page that is newer than the render. */
  readonly #readVersions = new KeyMap<string, number | undefined>()
  /** The stale data that the request has read and not yet replaced, by key. */
  readonly #staleReads = new KeyMap<string, StaleRead>()

  constructor(store: HandlerStore, application: Application, { _requestHeaders: headers }: HandlerContext) {
    this.#store = store
    this.#application = application
    const secret = application.build?.previewModeId
    this.#isOnDemand = secret !== undefined && headers?.['x-prerender-revalidate'] === secret
  }

  async get(key: string, context: IncrementalContext): Promise<IncrementalEntry | null> {
    const { kind, tags = [], softTags = [] } = context
    const id = this.#idOf(key, kind)
    if (id === null) return null
    const hit = await this.#store.get<StoredEntry>(id, [...tags, ...softTags], (version) => {
      if (id.kind === 'page' && !this.#readVersions.has(key)) this.#readVersions.set(key, version)
    })
    this.#firstReadAtMs ??= nowMs()
    if (id.kind !== 'image') this.#loadStartsMs.set(key, this.#firstReadAtMs)
    const { build, release } = this.#application
    if (id.kind !== 'page' || build === null)
      return hit === undefined ? null : this.#serve(id, key, hit, context)
    const entry =
      hit === undefined ? await this.#fromBuild(build, id, key, context) : this.#serve(id, key, hit, context)
    if (entry?.cacheControl !== undefined) release.shareLifetime(key, entry.cacheControl)
    return entry
  }

  async set(key: string, value: IncrementalValue | null, context: IncrementalContext): Promise<void> {
    const id = this.#idOf(key, value?.kind)
    if (id === null) return
    const { cacheControl, tags = [] } = context
    const isRetained = value !== null && servedMoments.has(value)
    const entry: StoredEntry = {
      value: value && toStored(value),
      lastModified: nowMs(),
      cacheControl,
      ...(isRetained && { isRetained }),
    }
    const { staleReads } = this.#store
    staleReads.delete(this.#staleReads.get(key))
    const pageTags = tagsOf(value)
    await this.#store.set(id, entry, {
      tags: [...tags, ...pageTags, ...staleReads.usedBy(this.#createdAtMs, pageTags)],
      since: this.#momentOf(key, value),
      expireSeconds: cacheControl?.expire,
      condition: id.kind === 'page' ? this.#conditionOf(key, isRetained) : undefined,
    })
    const { route } = id
    if (this.#isOnDemand && !isRetained && route !== undefined && this.#application.build?.hasRendered(route))
      await this.#store.invalidate([builtTag(route)], undefined)
  }

  revalidateTag(tags: string | readonly string[], durations?: Lifetime): Promise<void> {
    this.#application.fixedPages?.noteInvalidation([tags].flat())
    return this.#store.invalidate([tags].flat(), durations)
  }

  resetRequestCache(): void {}

  #serve(id: EntryId, key: string, hit: Hit<StoredEntry>, context: IncrementalContext): IncrementalEntry {
    const { isRetained, value, ...age } = hit.value
    const entry = { ...age, value: value && fromStored(value) }
    if (entry.value !== null) servedMoments.set(entry.value, hit.moment)
    if (hit.isStale && id.kind === 'fetch') this.#trackStaleRead(key, context.tags ?? [], hit.moment)
    return hit.isStale && !isRetained ? asStale(entry, context, nowMs()) : entry
  }

  /** Answers the miss of a page. */
  async #fromBuild(
    build: Build,
    id: EntryId,
    key: string,
    context: IncrementalContext,
  ): Promise<IncrementalEntry | null> {
    const shell = context.kind === 'APP_PAGE' ? await readEmptyShell(build, key) : null
    if (shell !== null) return { value: shell, lastModified: nowMs() }
    const built = await readBuildPage(build, key, context)
    if (built === null) return null
    const tags = [...withoutMoments(tagsOf(built.value)), builtTag(routeOf(key))]
    const isFixed = context.kind === 'APP_PAGE' && build.hasFixedParams(routeOf(key))
    // The result is undefined for a page that Next.js renders after a miss.
    const isOutdated = isFixed ? await this.#application.fixedPages?.isOutdated(id, tags) : undefined
    const hit = await this.#storeBuildPage(build, id, built, tags)
    if (hit !== undefined) return this.#serve(id, key, hit, context)
    if (isOutdated === undefined) return this.#forceRender(key, built, context)
    return this.#whileRendering(
      key,
      isOutdated ? { ...built, value: await readNotFoundPage(build) } : built,
      context,
    )
  }

  /** Stores the page under a moment from before the build, and reads it back, which checks its tags like those of any entry. */
  async #storeBuildPage(
    { startedAtMs }: Build,
    id: EntryId,
    built: IncrementalEntry,
    tags: readonly string[],
  ): Promise<Hit<StoredEntry> | undefined> {
    // A page that is due for regeneration may have had a successor, which was lost.
    if (Date.now() - built.lastModified > (built.cacheControl?.revalidate || Infinity) * 1_000)
      return undefined
    const since = startedAtMs === undefined ? undefined : await this.#store.momentBefore(id, startedAtMs)
    if (since === undefined) return undefined
    const entry: StoredEntry = { ...built, value: built.value && toStored(built.value) }
    const expireSeconds =
      (built.cacheControl?.expire ?? Infinity) - Math.ceil((Date.now() - built.lastModified) / 1_000)
    await this.#store.set(id, entry, { tags, since, expireSeconds, condition: 'ifAbsent' })
    return this.#store.readBack<StoredEntry>(id)
  }

  /** Returns what makes Next.js render a page whose version in the build may be outdated. That is a miss, unless the build has a 404. */
  #forceRender(key: string, built: IncrementalEntry, context: IncrementalContext): IncrementalEntry | null {
    if (built.value !== null) return null
    // After a miss, Next.js would store the build's 404 again without a render. Next.js 16 never serves an entry whose time is -1.
    return this.#application.release.rendersExpiredEntries
      ? neverStored({ value: { kind: 'PAGES', html: '', pageData: {} }, lastModified: -1 })
      : this.#whileRendering(key, built, context)
  }

  /** Returns the answer as a stale entry, for a page that Next.js 15 renders only behind such an entry. After a miss it would stay a 404. */
  #whileRendering(key: string, answer: IncrementalEntry, context: IncrementalContext): IncrementalEntry {
    const isNotFound = answer.value === null || answer.value['status'] === 404
    this.#store.report(
      `answering with ${isNotFound ? '404' : "the build's page"} for`,
      'Next.js 15 lets no request wait for the render of this page, but Next.js 16 does',
      routeOf(key),
    )
    return neverStored(asStale(answer, context, nowMs()))
  }

  #conditionOf(key: string, isRetained: boolean): ReplaceCondition {
    // A page that is written back is older than any render.
    const render = isRetained
      ? { startedAtMs: 0, isOnDemand: false }
      : { startedAtMs: this.#loadStartsMs.get(key) ?? this.#createdAtMs, isOnDemand: this.#isOnDemand }
    return { render, readVersion: this.#readVersions.get(key) }
  }

  #trackStaleRead(key: string, tags: readonly string[], moment: Moment | undefined): void {
    const read = { atMs: nowMs(), tags, moment }
    this.#store.staleReads.delete(this.#staleReads.get(key))
    this.#store.staleReads.add(read)
    this.#staleReads.set(key, read)
  }

  #momentOf(key: string, value: IncrementalValue | null): Moment | undefined {
    const { moments } = this.#store
    // One handler serves all images for the life of the process, and images have no tags of their own.
    if (value?.kind === 'IMAGE') return moments.latest
    if (value !== null && servedMoments.has(value)) return servedMoments.get(value)
    return moments.knownAt(this.#loadStartsMs.get(key) ?? this.#createdAtMs)
  }

  /** A page names the scripts of its build, so builds share only data and images. Returns null if the build is unknown. */
  #idOf(key: string, kind: string | undefined): EntryId | null {
    if (kind === 'FETCH') return { kind: 'fetch', key }
    if (kind === 'IMAGE') return { kind: 'image', key }
    const { build, failure } = this.#application
    if (build !== null) return { kind: 'page', key: `${build.id}:${key}`, route: routeOf(key) }
    this.#store.report('cannot cache pages without the ID of the build', failure)
    return null
  }
}

/** Gives the entry no moment, so that Next.js cannot write it back after a failed render. */
function neverStored(entry: IncrementalEntry): IncrementalEntry {
  if (entry.value !== null) servedMoments.set(entry.value, undefined)
  return entry
}
