// A store for express-session that keeps sessions in Quorate.
import { callbackify } from 'node:util'
import { type Cache, type Duration, durationMs } from '@quorate/client'
import session from 'express-session'
import { DEFAULT_IDENTITY, Identity } from './identity.ts'
import { Sessions } from './sessions.ts'

/** Options of {@link QuorateSessionStore}. */
export interface QuorateSessionStoreOptions<Time extends Duration = number> {
  /** Prefix of all keys in the cluster. Default `session:`. Stores with the same prefix share their sessions. */
  readonly prefix?: string
  /** Lifetime of a session whose cookie has no `maxAge`, from its last use, in ms or as in `'12h'`. Default: one day. */
  readonly ttl?: Time
  /**
   * The fields of a session that say who is signed in. If another user signs in during a request, that request's changes are dropped.
   * Default `['user', 'userId', 'passport']`.
   *
   * Two objects are the same user if they agree in the first of these properties that both have: `id`, `_id`, `uid`, `sub`, `userId`,
   * `user_id`, `user`, `username`, `login`, `email` and `name`. Otherwise they must agree in all that both have, so name the property that
   * counts, as in `'user.number'`.
   */
  readonly identity?: readonly string[]
}

type Callback<Value = unknown> = (error?: unknown, value?: Value) => void
type Request = Parameters<session.Store['createSession']>[0]

const DAY_MS = 86_400_000

const ignore = (): void => undefined

/**
 * A store for express-session and `@fastify/session`. Each save or touch sets the session's time to live to the time left on its cookie,
 * and the cluster's clock then expires it. A session that has ended never comes back. The store neither opens nor closes the cache, and
 * passes failures to Express as `QuorateError`s.
 */
export class QuorateSessionStore extends session.Store {
  readonly #sessions: Sessions

  /**
   * Creates a store on a connected client.
   * @param cache The client from `connect`.
   * @param options The prefix of the store's keys, the default lifetime, and the fields that name the user.
   */
  constructor(
    cache: Cache,
    {
      prefix = 'session:',
      ttl = DAY_MS,
      identity = DEFAULT_IDENTITY,
    }: QuorateSessionStoreOptions<Duration> = {},
  ) {
    super()
    this.#sessions = new Sessions(cache, prefix, Math.ceil(durationMs(ttl, 'ttl')), new Identity(identity))
  }

  /**
   * `@fastify/session` has its own type for a session, to which `SessionData` is not assignable under `exactOptionalPropertyTypes`, or if
   * the application declares a required field. This overload comes first, because `promisify` takes the types of the last one.
   * @hidden
   */
  override get<Data extends session.SessionData>(id: string, callback: Callback<Data | null>): void
  /** Reads a session. The callback gets null if the session does not exist. */
  override get(id: string, callback: Callback<session.SessionData | null>): void
  override get(id: string, callback: Callback<session.SessionData | null>): void {
    callbackify(() => this.#sessions.read(id))(callback)
  }

  /**
   * Saves the session. If another request has saved it since it was read, writes only the top-level fields that have changed, and no field
   * that the other request has deleted. Writes no field if another user has signed in meanwhile, and nothing if the session has ended.
   */
  override set(id: string, data: session.SessionData, callback: Callback = ignore): void {
    callbackify(() => this.#sessions.write(id, data))(callback)
  }

  /**
   * Called by `@fastify/session` to save or regenerate a session that it has read. Saves atomically, as `set` does. If the session has
   * ended or has another generation, the callback gets an error with the code `ENOENT`.
   */
  compareAndSet(
    id: string,
    expectedGeneration: string,
    data: session.SessionData,
    callback: Callback = ignore,
  ): void {
    callbackify(async () => {
      if (await this.#sessions.replace(id, expectedGeneration, data)) return
      throw Object.assign(new Error('the session has ended or was regenerated'), { code: 'ENOENT' })
    })(callback)
  }

  /**
   * Ends a session. A request that read it earlier cannot save it again. If the cluster is away, the callback gets an error. The client then
   * repeats the call if this store has recently read or written the session, and removes only the version that the store has seen.
   */
  override destroy(id: string, callback: Callback = ignore): void {
    callbackify(() => this.#sessions.end(id))(callback)
  }

  /** Extends the session. Only its time to live and its cookie change, so data that another request wrote meanwhile stays. */
  override touch(id: string, data: session.SessionData, callback: Callback = ignore): void {
    callbackify(() => this.#sessions.touch(id, data))(callback)
  }

  /** Returns all sessions by id. Like `length` and `clear`, it may miss sessions that begin or end during the call. */
  override all(callback: Callback<Record<string, session.SessionData>>): void {
    callbackify(() => this.#sessions.all())(callback)
  }

  /** Counts the sessions. */
  override length(callback: Callback<number>): void {
    callbackify(() => this.#sessions.count())(callback)
  }

  /** Ends all sessions. */
  override clear(callback: Callback = ignore): void {
    callbackify(() => this.#sessions.clear())(callback)
  }

  /** Called by express-session. It links the new session object to the data that was read, for the later `set`. */
  override createSession(
    request: Request,
    data: session.SessionData,
  ): ReturnType<session.Store['createSession']> {
    const restored = super.createSession(request, data)
    this.#sessions.copied(data, restored)
    return restored
  }
}
