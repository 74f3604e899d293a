// Keeps sessions as entries of the cache, and makes sure that a session that has ended does not come back.
import { type Cache, type Codec, type Entry, type Keyspace, QuorateError } from '@quorate/client'
import session from 'express-session'
import { type SessionCookie, maxAgeOf, asStored, expiresAtOf, isSameCookie, remainingMsOf } from './cookie.ts'

/** The session in an object, as this process last read or wrote it. */
interface LoadedSession {
  readonly id: string
  readonly version: number
  readonly cookie: SessionCookie
  /** When the object's cookie said then that the session ends, by this machine's clock. */
  readonly end: number | undefined
}

const DAY_MS = 86_400_000
/** The longest time to live that the cluster takes. */
const TEN_YEARS_MS = 3_650 * DAY_MS
/** How long the mark of an ended session stays, ms: longer than any request takes, as servers and proxies allow minutes. */
const TOMBSTONE_TTL_MS = 3_600_000
/** How many sessions `clear` ends together. */
const CLEAR_BATCH_SIZE = 2_000
/** If this part of the time is left, another request has just prolonged the session, and it is not done again. */
const SKIP_TOUCH_RATIO = 0.99
/** How often a write is tried again because others wrote first. */
const ATTEMPTS_MAX = 100

/** JSON, as all stores of express keep sessions: dates become text, and undefined fields are left out. */
const sessionCodec: Codec = {
  encode: (data) => Buffer.from(JSON.stringify(data)),
  decode: (bytes) => JSON.parse(Buffer.from(bytes).toString()) as unknown,
}

/**
 * A session that this process has read is written only if it is still there. So a request that was under way cannot bring back a session
 * that has ended, however it ended and however long ago. Data that was read elsewhere may belong to a new session, so it is checked
 * against the marks that ended sessions leave for a while. Ids are random: no new session needs an old one.
 */
export class Sessions {
  readonly #entries: Keyspace<session.SessionData>
  /** The same entries, undecoded. */
  readonly #bytes: Keyspace<Uint8Array>
  /** The marks of ended sessions, by id. They have another prefix, as everything behind the first is a session, also for older versions. */
  readonly #tombstones: Keyspace<number>
  readonly #ttl: number
  readonly #seen = new WeakMap<object, LoadedSession>()

  constructor(cache: Cache, prefix: string, ttl: number) {
    // The keyspace refuses an invalid ttl.
    this.#entries = cache.keyspace(prefix, { codec: sessionCodec, ttl })
    this.#bytes = cache.keyspace(prefix, { codec: 'raw' })
    this.#tombstones = cache.keyspace(`ended/${prefix}`, { ttl: TOMBSTONE_TTL_MS })
    this.#ttl = ttl
  }

  async read(id: string): Promise<session.SessionData | null> {
    const entry = await this.#entries.getEntry(id)
    return entry === undefined ? null : this.#toSessionData(id, entry)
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
    if (seen !== undefined && hasUnchangedExpiry(data.cookie, seen)) return this.#writeBack(id, data, seen)
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    if (remainingMs <= 0) return this.end(id)
    const ttl = clampTtl(remainingMs)
    if (seen !== undefined) {
      const { applied, version } = await this.#entries.set(id, data, { ttl, ifPresent: true })
      if (applied) this.#track(id, data, version)
    } else if (data instanceof session.Session) {
      // Express makes such an object for data that was read, or for a new session. This is the latter, as the data was not read.
      const { version } = await this.#entries.set(id, data, { ttl })
      this.#track(id, data, version)
    } else await this.#writeUntracked(id, data, ttl)
  }

  /**
   * Prolongs a session. What others have written meanwhile stays, except the cookie if this request has changed it. If only the time to
   * live changes, this is one small write.
   */
  async touch(id: string, data: session.SessionData): Promise<void> {
    const seen = this.#trackedAs(id, data)
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    if (remainingMs <= 0) {
      if (seen === undefined || !hasUnchangedExpiry(data.cookie, seen)) return this.end(id)
      // Deleted only as it was read: others may have prolonged it since.
      await this.#entries.del(id, { ifVersion: seen.version })
      return
    }
    const ttl = clampTtl(remainingMs)
    if (seen !== undefined && isSameCookie(data.cookie, seen.cookie)) {
      const { applied, version } = await this.#entries.touch(id, ttl, { ifVersion: seen.version })
      if (applied || version === 0) return
    }
    await this.#overwrite(id, (entry) => this.#touchEntry(id, entry, { cookie: data.cookie, ttl, seen }))
  }

  async end(id: string): Promise<void> {
    // A session that never was leaves no mark: otherwise requests with invented ids could fill the memory.
    if ((await this.#bytes.getEntry(id)) !== undefined) await this.#destroyAll([id])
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

  /** Writes the marks before it deletes: a writer that finds a session gone looks for its mark. */
  async #destroyAll(ids: readonly string[]): Promise<void> {
    const marked = await this.#tombstones.setMany(ids.map((id) => [id, 1]))
    const deleted = await this.#entries.delMany(ids)
    for (const result of [...deleted.values(), ...marked.values()])
      if (result instanceof QuorateError) throw result
  }

  /** Saves a session whose cookie has not changed since it was read. Its end stays, as others may have prolonged it meanwhile. */
  async #writeBack(id: string, data: session.SessionData, seen: LoadedSession): Promise<void> {
    const remainingMs = remainingMsOf(data.cookie) ?? this.#ttl
    const write = async (ms: number, ifVersion: number): Promise<boolean> => {
      if (ms <= 0) return (await this.#entries.del(id, { ifVersion })).applied
      const { applied, version } = await this.#entries.set(id, data, { ttl: clampTtl(ms), ifVersion })
      if (applied) this.#track(id, data, version)
      return applied
    }
    if (await write(remainingMs, seen.version)) return
    // The time that is left may come from a cookie of another request, which this write replaces. So it is at most this cookie's age.
    const maxAgeMs = maxAgeOf(data.cookie) ?? this.#ttl
    await this.#overwrite(id, ({ version, ttl = 0 }) =>
      write(Math.max(remainingMs, Math.min(ttl, maxAgeMs)), version),
    )
  }

  /** Reads the session and calls `write` with it, until no other write came between or the session is gone. */
  async #overwrite(
    id: string,
    write: (entry: Entry<session.SessionData>) => Promise<boolean>,
  ): Promise<void> {
    for (let attempt = 0; attempt < ATTEMPTS_MAX; attempt += 1) {
      const entry = await this.#entries.getEntry(id)
      if (entry === undefined || (await write(entry))) return
    }
    throw new QuorateError('CONFLICT', 'not-done', 'cannot save the session: too many concurrent writes')
  }

  /** Saves data that was not read by this process: a new session, or one that has ended, perhaps just now. */
  async #writeUntracked(id: string, data: session.SessionData, ttl: number): Promise<void> {
    const { applied } = await this.#entries.set(id, data, { ttl, ifPresent: true })
    if (applied || (await this.#hasTombstone(id))) return
    const { version } = await this.#entries.set(id, data, { ttl })
    if (await this.#hasTombstone(id)) await this.#entries.del(id, { ifVersion: version })
  }

  async #hasTombstone(id: string): Promise<boolean> {
    return (await this.#tombstones.get(id)) !== undefined
  }

  /** Prolongs the session as it was just read. Resolves with false if others wrote first. */
  async #touchEntry(
    id: string,
    { value, version, ttl: remainingMs = 0 }: Entry<session.SessionData>,
    { cookie, ttl, seen }: { cookie: session.Cookie; ttl: number; seen: LoadedSession | undefined },
  ): Promise<boolean> {
    const ifVersion = version
    if (!isSameCookie(cookie, seen?.cookie ?? value.cookie)) {
      const { applied } = await this.#entries.set(id, { ...value, cookie }, { ttl, ifVersion })
      return applied
    }
    const wanted = isSameCookie(cookie, value.cookie) ? ttl : clampTtl(maxAgeOf(value.cookie) ?? this.#ttl)
    if (remainingMs >= wanted * SKIP_TOUCH_RATIO) return true
    const { applied } = await this.#entries.touch(id, wanted, { ifVersion })
    return applied
  }

  /** Returns the session, with the end of its entry in the cookie: a touch prolongs the entry and does not change the data in it. */
  #toSessionData(id: string, { value, version, ttl }: Entry<session.SessionData>): session.SessionData {
    const { cookie } = value
    if (ttl !== undefined && (expiresAtOf(cookie) !== undefined || typeof cookie.originalMaxAge === 'number'))
      cookie.expires = new Date(Date.now() + ttl)
    this.#track(id, value, version)
    return value
  }

  /** Notes what the session in `data` is like in the cluster now. */
  #track(id: string, data: session.SessionData, version: number): void {
    this.#seen.set(data, { id, version, cookie: asStored(data.cookie), end: expiresAtOf(data.cookie) })
  }

  /** Returns what is noted for `data`, if that was under this id. */
  #trackedAs(id: string, data: session.SessionData): LoadedSession | undefined {
    const seen = this.#seen.get(data)
    return seen?.id === id ? seen : undefined
  }
}

/** Whether the cookie still names the end that it had when the session was read. Without an end its life begins anew with each use. */
const hasUnchangedExpiry = (cookie: SessionCookie, { end }: LoadedSession): boolean =>
  end !== undefined && expiresAtOf(cookie) === end

const clampTtl = (ms: number): number => Math.min(Math.max(1, Math.ceil(ms)), TEN_YEARS_MS)
