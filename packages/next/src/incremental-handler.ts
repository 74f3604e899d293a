// The handler of pages, routes, images and `fetch`, which Next.js's option `cacheHandler` names.
import type { Moment } from '@quorate/client'
import { buildIdOf } from './build-id.ts'
import { readEmptyShell } from './empty-shell.ts'
import type { EntryId, HandlerStore } from './handler-store.ts'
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
import type { StaleRead } from './stale-reads.ts'

/**
 * The moment of each value that was served. After a failed render, Next.js writes back the value that it read, and that value would become
 * fresh if it got a new moment.
 */
const servedMoments = new WeakMap<IncrementalValue, Moment | undefined>()

export class QuorateIncrementalHandler implements IncrementalCacheHandler {
  readonly #store: HandlerStore
  readonly #context: HandlerContext
  readonly #createdAtMs = nowMs()
  /** When the request's first read ended. A later read does not count, because the render may have loaded data by then. */
  #firstReadAtMs: number | undefined
  /** Maps each key that the request has read to a time before its load. */
  readonly #loadStartsMs = new Map<string, number>()
  /** The stale data that the request has read and not yet replaced, by key. */
  readonly #staleReads = new Map<string, StaleRead>()

  constructor(store: HandlerStore, context: HandlerContext) {
    this.#store = store
    this.#context = context
  }

  async get(key: string, context: IncrementalContext): Promise<IncrementalEntry | null> {
    const { kind, tags = [], softTags = [] } = context
    const id = this.#idOf(key, kind)
    if (id === null) return null
    const hit = await this.#store.get<IncrementalEntry>(id, [...tags, ...softTags])
    this.#firstReadAtMs ??= nowMs()
    if (id.kind !== 'image') this.#loadStartsMs.set(key, this.#firstReadAtMs)
    if (hit === undefined) {
      const shell = kind === 'APP_PAGE' ? await readEmptyShell(this.#context, key) : null
      return shell && { value: shell, lastModified: nowMs() }
    }
    const entry = { ...hit.value, value: hit.value.value && fromStored(hit.value.value) }
    if (entry.value !== null) servedMoments.set(entry.value, hit.moment)
    if (hit.isStale && id.kind === 'fetch') this.#trackStaleRead(key, tags, hit.moment)
    return hit.isStale ? asStale(entry, context, nowMs()) : entry
  }

  async set(key: string, value: IncrementalValue | null, context: IncrementalContext): Promise<void> {
    const id = this.#idOf(key, value?.kind)
    if (id === null) return
    const { cacheControl, tags = [] } = context
    const entry: IncrementalEntry = { value: value && toStored(value), lastModified: nowMs(), cacheControl }
    const { staleReads } = this.#store
    staleReads.delete(this.#staleReads.get(key))
    const pageTags = tagsOf(value)
    await this.#store.set(id, entry, {
      tags: [...tags, ...pageTags, ...staleReads.usedBy(this.#createdAtMs, pageTags)],
      since: this.#momentOf(key, value),
      expireSeconds: cacheControl?.expire,
    })
  }

  revalidateTag(tags: string | readonly string[], durations?: Lifetime): Promise<void> {
    return this.#store.invalidate([tags].flat(), durations)
  }

  resetRequestCache(): void {}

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
    try {
      return { kind: 'page', key: `${buildIdOf(this.#context)}:${key}` }
    } catch (error) {
      this.#store.report('cannot cache pages without the ID of the build', error)
      return null
    }
  }
}
