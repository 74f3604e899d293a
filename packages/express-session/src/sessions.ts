// Keeps sessions as entries of the cache, and makes sure that a session that has ended does not come back.
import { createHash } from 'node:crypto'
import {
  type Cache,
  type Codec,
  type ConditionalResult,
  type Entry,
  FOR_ADAPTER,
  type Keyspace,
  QuorateError,
  type SetOptions,
  uncounted,
} from '@quorate/client'
import session from 'express-session'
import { AS_KEPT, keepRemoval, type KeyReservation, reserveKey } from '@quorate/protocol'
import { type SessionCookie, maxAgeOf, asStored, expiresAtOf, isSameCookie, remainingMsOf } from './cookie.ts'
import type { Identity } from './identity.ts'
import { KnownVersions } from './known-versions.ts'
import { mergeSession, type SessionText, sessionTextOf } from './merge.ts'

/** The stored state of a session object when this process last read or wrote it. */
interface LoadedSession {
  readonly id: string
  /** Invariant: if the entry has this version, it holds exactly `text`. A merged save therefore leaves this version outdated. */
  readonly version: number
  /** The session object at that time. A save compares it with the object, to find the fields that the request has changed. */
  readonly text: SessionText
  readonly cookie: SessionCookie
  /** The cookie's expiry time at the last read or write, on this machine's clock. */
  readonly end: number | undefined
}

/**
 * `@fastify/session` copies the fields of a session into an object of its own, and does not tell the store. This field leads from that copy
 * to the session that was read. It is a function, so that JSON omits it.
 */
const READ_FIELD = '__quorateRead'

/** A session as `@fastify/session` stores it. Before version 11.2, it has no metadata. */
interface FastifySessionData extends session.SessionData {
  readonly __fastifySessionMetadata?: { readonly generation?: string }
  [READ_FIELD]?: () => LoadedSession | undefined
}

const DAY_MS = 86_400_000
/** The longest time to live that the cluster accepts. */
const TEN_YEARS_MS = 3_650 * DAY_MS
/**
 * How long the tombstone of an ended session is kept, in ms. It must outlast any request, and servers and proxies allow requests to take
 * minutes.
 */
const TOMBSTONE_TTL_MS = 3_600_000
/** A tombstone whose key would be longer has the digest of its id. Stored tombstones are found only with this number. */
const SHORT_KEY_BYTES = 1_024
/** How many sessions `clear` ends per batch. */
const CLEAR_BATCH_SIZE = 2_000
/** A touch is skipped if this fraction of the ttl remains, because another request has just extended the session. */
const SKIP_TOUCH_RATIO = 0.99
/** The maximum number of attempts for a write that conflicts with concurrent writes. */
const ATTEMPTS_MAX = 100

/** Uses JSON, like all express-session stores: dates become strings, and undefined fields are dropped. */
const sessionCodec: Codec = {
  encode: (data) => Buffer.from(JSON.stringify(data)),
  decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as unknown,
}

/**
 * Prevents a request in flight from resurrecting an ended session:
 * - A session that this process has read is written only if it still exists.
 * - Any other session may be new, so it is checked against the temporary tombstones of ended sessions instead. Ids are random, so a
 *   tombstone never blocks a new session.
 */
export class Sessions {
  readonly #cache: Cache
  readonly #entries: Keyspace<session.SessionData>
  /** The same entries as `#entries`, without decoding. */
  readonly #bytes: Keyspace<Uint8Array>
  /**
   * The tombstones of ended sessions, by id. They use a separate prefix, because every key under the main prefix counts as a session.
   */
  readonly #tombstones: Keyspace<number>
  /** The longest id whose tombstone has a short key. */
  readonly #idBytesMax: number
  readonly #ttl: number
  readonly #identity: Identity
  readonly #versions = new KnownVersions()
  readonly #seen = new WeakMap<object, LoadedSession>()
  /** The end of the last merge that has begun for each id. The merges of one process take turns instead of conflicting. */
  readonly #merges = new Map<string, Promise<unknown>>()

  constructor(cache: Cache, prefix: string, ttl: number, identity: Identity) {
    this.#cache = cache
    this.#identity = identity
    // Passing `ttl` to the keyspace also validates it.
    // The client's own repeat of a `del` would spare a session, which is kept.
    this.#entries = cache.keyspace(prefix, {
      ...FOR_ADAPTER,
      codec: sessionCodec,
      ttl,
      retryInvalidations: false,
    })
    this.#bytes = cache.keyspace(prefix, { ...FOR_ADAPTER, codec: 'raw' })
    this.#tombstones = cache.keyspace(`ended/${prefix}`, FOR_ADAPTER)
    this.#idBytesMax = SHORT_KEY_BYTES - Buffer.byteLength(`ended/${prefix}`)
    this.#ttl = ttl
  }

  async read(id: string): Promise<session.SessionData | null> {
    const entry = await this.#entries.getEntry(id)
    if (entry === undefined) return null
    const data: FastifySessionData = this.#toSessionData(id, entry)
    if (data['__fastifySessionMetadata'] !== undefined) data[READ_FIELD] = () => this.#seen.get(data)
    return data
  }

  async all(): Promise<Record<string, session.SessionData>> {
    const found: [string, session.SessionData][] = []
    for await (const { key, ...entry } of this.#entries.scan())
      found.push([key, this.#toSessionData(key, entry)])
    return Object.fromEntries(found)
  }

  async count(): Promise<number> {
    let count = 0
    for await (const _ of this.#bytes.scan()) count += 1
    return count
  }

  /** Notes that `copy` holds the same session as `data`. */
  copied(data: object, copy: object): void {
    const seen = this.#seen.get(data)
    if (seen !== undefined) this.#seen.set(copy, seen)
  }

  async write(id: string, data: session.SessionData): Promise<void> {
    const seen = this.#trackedAs(id, data)
    if (seen !== undefined && hasUnchangedExpiry(data.cookie, seen)) return this.#save(id, data, seen)
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    if (remainingMs <= 0) return this.end(id)
    const ttl = clampTtl(remainingMs)
    if (seen !== undefined) await this.#save(id, data, seen)
    else if (data instanceof session.Session) {
      // express-session creates `Session` objects only for loaded data and for new sessions. This object was not loaded, so the session is
      // new.
      const state = stateOf(id, data)
      const { version } = await this.#set(id, data, { ttl })
      this.#seen.set(data, { ...state, version })
    } else await this.#writeUntracked(id, data, ttl)
  }

  /**
   * Replaces a session of `@fastify/session`, if it exists and has this generation. Resolves with false otherwise. That plugin keeps the id
   * when it regenerates a session, so only the generation tells the ended session from its successor.
   */
  async replace(id: string, generation: string, data: session.SessionData): Promise<boolean> {
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    const state = stateOf(id, data)
    // A regenerated session takes nothing from its predecessor.
    const seen = generationOf(id, data) === generation ? this.#trackedAs(id, data) : undefined
    const replacementOf = (stored: session.SessionData): session.SessionData =>
      seen === undefined
        ? data
        : { ...mergeSession(seen.text, state.text, stored, this.#identity), cookie: data.cookie }
    // By default the plugin saves after every request. With `update`, the saves of one process take turns instead of conflicting.
    const { applied, version } = await this.#entries.update(
      id,
      (stored) =>
        stored !== undefined && generationOf(id, stored) === generation ? replacementOf(stored) : undefined,
      // With `evict`, the value and the ttl are one conditional write. Otherwise `update` could undo a `destroy` between its two writes.
      { ...AS_KEPT, ttl: clampTtl(remainingMs), evict: true, attempts: ATTEMPTS_MAX },
    )
    this.#versions.note(id, { version })
    if (applied) this.#seen.set(data, { ...state, version: seen?.version ?? version })
    if (applied && remainingMs <= 0) await this.#entries.del(id, { ifVersion: version })
    return applied
  }

  /**
   * Extends a session. Concurrent writes are preserved, except for the cookie if this request changed it. Changing only the time to live
   * takes one small write.
   */
  async touch(id: string, data: session.SessionData): Promise<void> {
    const seen = this.#trackedAs(id, data)
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    if (remainingMs <= 0) {
      if (seen === undefined || !hasUnchangedExpiry(data.cookie, seen)) return this.end(id)
      // Delete only the version that was read, because another request may have extended the session since.
      await this.#entries.del(id, { ifVersion: seen.version })
      return
    }
    const ttl = clampTtl(remainingMs)
    if (seen !== undefined && isSameCookie(data.cookie, seen.cookie)) {
      const { applied, version } = await this.#touch(id, ttl, seen.version)
      if (applied || version === 0) return
    }
    await this.#overwrite(id, (entry) => this.#touchEntry(id, entry, { cookie: data.cookie, ttl, seen }))
  }

  async end(id: string): Promise<void> {
    let version = this.#versions.of(id)
    const place = reserveKey(this.#entries, id, 'delete')
    try {
      version = (
        await uncounted(
          this.#cache,
          place.within(() => this.#bytes.getEntry(id)),
        )
      )?.version
      // Write no tombstone for a session that does not exist. Otherwise requests with made-up ids could fill the memory.
      if (version !== undefined) await this.#destroyAll([id], place)
    } catch (error) {
      throw version === undefined ? error : keepRemoval(this.#bytes, id, error, version)
    } finally {
      place.release()
    }
  }

  async clear(): Promise<void> {
    let ids: string[] = []
    for await (const { key } of this.#bytes.scan()) {
      ids.push(key)
      if (ids.length < CLEAR_BATCH_SIZE) continue
      await this.#destroyAll(ids)
      ids = []
    }
    await this.#destroyAll(ids)
  }

  /** Writes the tombstones before deleting, because a writer that finds a session missing checks for its tombstone. */
  async #destroyAll(ids: readonly string[], place?: KeyReservation): Promise<void> {
    try {
      await this.#tombstones.setMany(
        ids.map((id) => [this.#tombstoneOf(id), 1]),
        { ...AS_KEPT, ttl: TOMBSTONE_TTL_MS },
      )
    } finally {
      // A full cluster may refuse the tombstone, and the user must be signed out all the same.
      const remove = (): Promise<unknown> => this.#entries.delMany(ids)
      await (place?.within(remove) ?? remove())
    }
  }

  /** Saves a session that this process has read. If another request has written it since, only this request's changes are written. */
  async #save(id: string, data: session.SessionData, seen: LoadedSession): Promise<void> {
    const state = stateOf(id, data)
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    const { applied, version } = await this.#writeVersion(id, data, remainingMs, seen.version)
    if (applied) return void this.#seen.set(data, { ...state, version })
    const isExtended = !hasUnchangedExpiry(data.cookie, seen)
    const merge = async ({
      value,
      version: found,
      ttl = 0,
    }: Entry<session.SessionData>): Promise<boolean> => {
      const keepsCookie = isSameCookie(data.cookie, seen.cookie) && !isSameCookie(data.cookie, value.cookie)
      const { cookie } = keepsCookie ? value : data
      const maxAgeMs = maxAgeOf(cookie) ?? this.#ttl
      // Another request may have extended the session, perhaps by a cookie that this write replaces.
      const storedMs = Math.min(ttl, maxAgeMs)
      const extendedMs = keepsCookie ? maxAgeMs : remainingMs
      const ms = isExtended ? extendedMs : Math.max(keepsCookie ? 0 : remainingMs, storedMs)
      const merged = { ...mergeSession(seen.text, state.text, value, this.#identity), cookie }
      return (await this.#writeVersion(id, merged, ms, found)).applied
    }
    await this.#inTurn(id, () => this.#overwrite(id, merge))
    this.#seen.set(data, { ...state, version: seen.version })
  }

  async #set(id: string, data: session.SessionData, options: SetOptions): Promise<ConditionalResult> {
    return this.#versions.note(id, await this.#entries.set(id, data, { ...AS_KEPT, ...options }))
  }

  async #touch(id: string, ttl: number, ifVersion: number): Promise<ConditionalResult> {
    return this.#versions.note(id, await this.#entries.touch(id, ttl, { ...AS_KEPT, ifVersion }))
  }

  /** Replaces this version of the session, or deletes it if no time remains. */
  #writeVersion(
    id: string,
    data: session.SessionData,
    remainingMs: number,
    ifVersion: number,
  ): Promise<{ readonly applied: boolean; readonly version: number }> {
    return remainingMs <= 0
      ? this.#entries.del(id, { ifVersion })
      : this.#set(id, data, { ttl: clampTtl(remainingMs), ifVersion })
  }

  async #inTurn(id: string, merge: () => Promise<void>): Promise<void> {
    const ended = (this.#merges.get(id) ?? Promise.resolve()).then(merge, merge)
    this.#merges.set(id, ended)
    try {
      await ended
    } finally {
      if (this.#merges.get(id) === ended) this.#merges.delete(id)
    }
  }

  /** Reads the session and calls `write` with it. Retries on conflicts until the write succeeds or the session no longer exists. */
  async #overwrite(
    id: string,
    write: (entry: Entry<session.SessionData>) => Promise<boolean>,
  ): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const entry = await uncounted(this.#cache, this.#entries.getEntry(id))
      if (entry === undefined || (await write(entry))) return
    }
    throw new QuorateError('CONFLICT', 'not-done', 'cannot save the session: too many concurrent writes')
  }

  /** Saves data that this process did not read. The session may be new, or may have ended, possibly during this call. */
  async #writeUntracked(id: string, data: session.SessionData, ttl: number): Promise<void> {
    const place = reserveKey(this.#entries, id, 'steps')
    try {
      const { applied } = await place.within(() => this.#set(id, data, { ttl, ifPresent: true }))
      if (applied || (await this.#hasTombstone(id))) return
      const { version } = await place.within(() => this.#set(id, data, { ttl }))
      if (await this.#hasTombstone(id))
        await place.within(() => this.#entries.del(id, { ifVersion: version }))
    } finally {
      place.release()
    }
  }

  async #hasTombstone(id: string): Promise<boolean> {
    return (await uncounted(this.#cache, this.#tombstones.get(this.#tombstoneOf(id)))) !== undefined
  }

  /** A tombstone's key is longer than its session's key, so it has the digest of a long id. Otherwise it could exceed a limit alone. */
  #tombstoneOf(id: string): string {
    return Buffer.byteLength(id) <= this.#idBytesMax ? id : createHash('sha256').update(id).digest('hex')
  }

  /** Extends the session entry that was just read. Resolves with false if another write came first. */
  async #touchEntry(
    id: string,
    { value, version, ttl: remainingMs = 0 }: Entry<session.SessionData>,
    { cookie, ttl, seen }: { cookie: session.Cookie; ttl: number; seen: LoadedSession | undefined },
  ): Promise<boolean> {
    const ifVersion = version
    if (!isSameCookie(cookie, seen?.cookie ?? value.cookie)) {
      const { applied } = await this.#set(id, { ...value, cookie }, { ttl, ifVersion })
      return applied
    }
    const wanted = isSameCookie(cookie, value.cookie) ? ttl : clampTtl(maxAgeOf(value.cookie) ?? this.#ttl)
    if (remainingMs >= wanted * SKIP_TOUCH_RATIO) return true
    const { applied } = await this.#touch(id, wanted, ifVersion)
    return applied
  }

  /**
   * Returns the session data with the cookie's expiry set from the entry's ttl, because a touch extends the entry without updating the
   * stored cookie.
   */
  #toSessionData(id: string, { value, version, ttl }: Entry<session.SessionData>): session.SessionData {
    const { cookie } = value
    if (ttl !== undefined && (expiresAtOf(cookie) !== undefined || typeof cookie.originalMaxAge === 'number'))
      cookie.expires = new Date(Date.now() + ttl)
    this.#seen.set(value, this.#versions.note(id, { ...stateOf(id, value), version }))
    return value
  }

  /** Returns the state recorded for `data`, provided that it was recorded under this session id. */
  #trackedAs(id: string, data: FastifySessionData): LoadedSession | undefined {
    const seen = this.#seen.get(data) ?? data[READ_FIELD]?.()
    return seen?.id === id ? seen : undefined
  }
}

/**
 * Whether the cookie has the same expiry time as when the session was read. False without an expiry time, because the ttl then restarts
 * with each use.
 */
const hasUnchangedExpiry = (cookie: SessionCookie, { end }: LoadedSession): boolean =>
  end !== undefined && expiresAtOf(cookie) === end

const stateOf = (id: string, data: session.SessionData): Omit<LoadedSession, 'version'> => ({
  id,
  text: sessionTextOf(data),
  cookie: asStored(data.cookie),
  end: expiresAtOf(data.cookie),
})

const generationOf = (id: string, data: FastifySessionData): string =>
  data['__fastifySessionMetadata']?.generation ?? id

const clampTtl = (ms: number): number => Math.min(Math.max(1, Math.ceil(ms)), TEN_YEARS_MS)
