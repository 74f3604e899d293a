// The handler of `'use cache'`, which Next.js's option `cacheHandlers` names.
import { buffer } from 'node:stream/consumers'
import { KeyMap } from '@quorate/protocol'
import type { HandlerStore } from './handler-store.ts'
import type { UseCacheEntry, UseCacheHandler } from './next-types.ts'
import { momentTag, oldestMoment, withoutMoments } from './tags.ts'

type Stored = Omit<UseCacheEntry, 'value'> & { readonly value: Uint8Array }

export function createUseCacheHandler(store: HandlerStore): UseCacheHandler {
  /** The writes in flight, by key. Next.js requires a read to wait for a pending write of the same key. */
  const writes = new KeyMap<string, Promise<void>>()
  return {
    get: async (key, softTags) => {
      await writes.get(key)
      return read(store, key, softTags)
    },
    set: async (key, pendingEntry) => {
      // Only the application's function can fail here, and Next.js reports that itself.
      const written = pendingEntry.then((entry) => write(store, key, entry)).catch(() => undefined)
      writes.set(key, written)
      await written
      if (writes.get(key) === written) writes.delete(key)
    },
    updateTags: (tags, durations) => store.invalidate([tags].flat(), durations),
    expireTags: (...tags) => store.invalidate(tags, undefined),
    refreshTags: () => Promise.resolve(),
    getExpiration: () => Promise.resolve(Infinity),
  }
}

async function read(
  store: HandlerStore,
  key: string,
  softTags: readonly string[],
): Promise<UseCacheEntry | undefined> {
  const hit = await store.get<Stored>({ kind: 'function', key }, softTags)
  if (hit === undefined) return undefined
  const { value, tags, revalidate } = hit.value
  return {
    ...hit.value,
    value: streamOf(value),
    tags: [...tags, momentTag(hit.moment)],
    revalidate: hit.isStale ? -1 : revalidate,
  }
}

async function write(store: HandlerStore, key: string, entry: UseCacheEntry): Promise<void> {
  const { tags, timestamp, expire } = entry
  const since = oldestMoment(store.moments.knownAt(timestamp), store.staleReads.usedBy(timestamp, tags))
  // Change the array in place: a render that began after an invalidation can join this older call, and gets its tags from this array.
  tags.push(momentTag(since))
  const stored: Stored = { ...entry, tags: withoutMoments(tags), value: await buffer(entry.value) }
  await store.set({ kind: 'function', key }, stored, { tags, since, expireSeconds: expire })
}

const streamOf = (bytes: Uint8Array): ReadableStream<Uint8Array> =>
  new ReadableStream({
    start: (controller) => {
      controller.enqueue(bytes)
      controller.close()
    },
  })
