// A shop with the middleware of express-session, without a network. Its sessions are in a fake cluster in virtual time.
import { IncomingMessage, ServerResponse } from 'node:http'
import { Socket } from 'node:net'
import { promisify } from 'node:util'
import type { Duration } from '@quorate/client'
import session from 'express-session'
import { QuorateSessionStore, type QuorateSessionStoreOptions } from '../../src/index.ts'
import type { VirtualCache } from '../../../keyv/test/support/virtual-cache.ts'

declare module 'express-session' {
  interface SessionData {
    user?: string
    cart?: string[]
    visits?: number
  }
}

type Middleware = ReturnType<typeof session>
export type Request = Parameters<Middleware>[0]
export type Data = session.SessionData
/** The type of `req.session`. */
export type Loaded = session.Session & Data

export const MINUTE = 60_000
export const HOUR = 60 * MINUTE
export const DAY = 24 * HOUR

export interface ShopOptions extends QuorateSessionStoreOptions<Duration> {
  readonly prefix: string
  /** Age of the cookies that the shop gives, ms. */
  readonly maxAge?: number
  readonly rolling?: boolean
  /** Makes the ids of sessions, if the shop makes its own. */
  readonly genid?: () => string
}

/** One web server of the shop. Its promises settle only while the test lets time pass. */
export class Shop {
  readonly prefix: string
  readonly store: QuorateSessionStore
  readonly #middleware: Middleware

  constructor(
    { cache }: VirtualCache,
    { maxAge = 15 * MINUTE, rolling = false, genid, ...options }: ShopOptions,
  ) {
    this.prefix = options.prefix
    this.store = new QuorateSessionStore(cache, options)
    this.#middleware = session({
      secret: 'a test',
      resave: false,
      saveUninitialized: false,
      rolling,
      store: this.store,
      cookie: { maxAge },
      ...(genid === undefined ? {} : { genid }),
    })
  }

  /** Makes one request. Resolves with the browser's cookie when the answer has left. */
  async visit(cookie: string, work: (request: Request) => unknown): Promise<string> {
    const request = new IncomingMessage(new Socket())
    Object.assign(request, { url: '/', headers: { cookie } })
    const response = new ServerResponse(request)
    const answered = new Promise<void>((resolve) => {
      const end = response.end.bind(response)
      response.end = (...given: unknown[]) => {
        resolve()
        return Reflect.apply(end, response, given)
      }
    })
    await new Promise<void>((resolve, reject) => {
      const next = (error?: unknown): void =>
        error === undefined ? resolve() : reject(new Error('the middleware failed', { cause: error }))
      this.#middleware(request as Request, response as Parameters<Middleware>[1], next)
    })
    await work(request as Request)
    response.end('done')
    await answered
    const [set] = [response.getHeader('set-cookie') ?? []].flat()
    return String(set ?? cookie).split(';')[0] ?? ''
  }

  /** Resolves with the user whom a request with this cookie finds. */
  async userOf(cookie: string): Promise<string | undefined> {
    let user: string | undefined
    await this.visit(cookie, (request) => void ({ user } = request.session))
    return user
  }

  get(id: string): Promise<Data | null> {
    return promisify(this.store.get.bind(this.store))(id) as Promise<Data | null>
  }

  async set(id: string, data: Data): Promise<void> {
    await promisify(this.store.set.bind(this.store))(id, data)
  }

  async touch(id: string, data: Data): Promise<void> {
    await promisify(this.store.touch.bind(this.store))(id, data)
  }

  async destroy(id: string): Promise<void> {
    await promisify(this.store.destroy.bind(this.store))(id)
  }

  async clear(): Promise<void> {
    await promisify(this.store.clear.bind(this.store))()
  }

  all(): Promise<Record<string, Data>> {
    return promisify(this.store.all.bind(this.store))() as Promise<Record<string, Data>>
  }

  length(): Promise<number> {
    return promisify(this.store.length.bind(this.store))() as Promise<number>
  }

  /** Loads a session, as express does when a request comes with a cookie. */
  load(id: string): Promise<Loaded | undefined> {
    return promisify(this.store.load.bind(this.store))(id) as Promise<Loaded | undefined>
  }

  /** Saves a session that has changed and touches any other, as express does when the answer to a request is ready. */
  async answer(request: Loaded, isChanged: boolean): Promise<void> {
    request.touch()
    if (isChanged) await promisify(request.save.bind(request))()
    else await this.touch(request.id, request)
  }
}

export function cookieFor(maxAge: number | null): session.Cookie {
  const cookie = new session.Cookie()
  Object.assign(cookie, { maxAge })
  return cookie
}

/** Copies the data, as a program does that gets it as text, or a framework that keeps sessions in objects of its own. */
export const copyOf = (data: Data): Data => JSON.parse(JSON.stringify(data)) as Data
