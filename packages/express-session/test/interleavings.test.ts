// Requests of one browser overlap in any way, on two web servers, while it logs out or its session ends by itself.
import { promisify } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { runsOf } from '../../../scripts/property-runs.ts'
import { type VirtualCache, openVirtualCache } from '../../keyv/test/support/virtual-cache.ts'
import { DAY, type Request, Shop, copyOf } from './support/shop.ts'

let virtual: VirtualCache
let shops: readonly [Shop, Shop]
/** Age of the cookies, ms: short, so that a session can end while a request is under way. */
const AGE_MS = 10_000
/** How inexact the end of a session is, ms: by the time that a request takes, and by a hundredth of the age, which is not worth a write. */
const NEAR_MS = 150
beforeAll(async () => {
  virtual = await openVirtualCache()
  const options = { prefix: 'shop:', maxAge: AGE_MS }
  shops = [new Shop(virtual, options), new Shop(virtual, options)]
})
afterAll(async () => {
  await virtual.close()
})

const server = fc.constantFrom<(0 | 1)[]>(0, 1)
const login = (): Promise<string> => shops[0].visit('', ({ session }) => void (session.user = 'ada'))
const idIn = (cookie: string): string => /s%3A([^.]+)/.exec(cookie)?.[1] ?? ''

/** The last step of a request that has worked for a while. */
const uses: Record<string, (request: Request) => unknown> = {
  look: () => undefined,
  change: ({ session }) => void (session.cart = [...(session.cart ?? []), 'tea']),
  'change and save at once': async ({ session }) => {
    session.cart = ['milk']
    await promisify(session.save.bind(session))()
  },
  'remember me': ({ session }) => void (session.cookie.maxAge = 30 * DAY),
}

const logouts: Record<string, (request: Request) => Promise<unknown>> = {
  destroy: ({ session }) => promisify(session.destroy.bind(session))(),
  regenerate: ({ session }) => promisify(session.regenerate.bind(session))(),
  clear: () => shops[0].clear(),
}

/** Does as a program that goes through the sessions and writes back what it read, or a copy of that. */
async function writeBack(shop: Shop, cookie: string, work: number, isCopy: boolean): Promise<void> {
  const data = await shop.get(idIn(cookie))
  if (data === null) return
  const written = isCopy ? copyOf(data) : data
  await virtual.sleep(work)
  await shop.set(idIn(cookie), written)
}

test('after a logout, no concurrent request brings the session back, even briefly', async () => {
  const times = { server, at: fc.nat(25), work: fc.nat(25) }
  const use = fc.constantFrom(...Object.keys(uses), 'no use', 'a copy')
  const requests = fc.array(fc.record({ ...times, use }), { minLength: 1, maxLength: 6 })
  const logout = fc.record({ ...times, how: fc.constantFrom(...Object.keys(logouts)) })

  const check = async (visits: Sample<typeof requests>, out: Sample<typeof logout>): Promise<void> => {
    const cookie = await login()
    let isOut = false
    /** The users that requests after the logout found. */
    const users: (string | undefined)[] = []
    const under = visits.map(async (visit) => {
      const shop = shops[visit.server]
      await virtual.sleep(visit.at)
      const change = uses[visit.use]
      if (change === undefined) return writeBack(shop, cookie, visit.work, visit.use === 'a copy')
      const wasOut = isOut
      await shop.visit(cookie, async (request) => {
        if (wasOut) users.push(request.session.user)
        await virtual.sleep(visit.work)
        await change(request)
      })
    })
    await virtual.sleep(out.at)
    await shops[out.server].visit(cookie, async (request) => {
      await virtual.sleep(out.work)
      await logouts[out.how]?.(request)
      isOut = true
    })
    await Promise.all(under)
    for (const shop of shops) users.push(await shop.userOf(cookie))
    expect(users.filter((user) => user !== undefined)).toEqual([])
  }
  await fc.assert(
    fc.property(requests, logout, (visits, out) => virtual.run(check(visits, out))),
    { numRuns: runsOf(200) },
  )
})

/** The model of a session. */
class Expected {
  #end = Date.now() + AGE_MS
  /** Whether the session was used so near to its end that it may or may not live on. */
  #isUnsure = false

  /** Null if both are right. */
  get isAlive(): boolean | null {
    return this.#isUnsure || Math.abs(this.left) < NEAR_MS ? null : this.left > 0
  }

  get left(): number {
    return this.#end - Date.now()
  }

  used(): void {
    if (this.isAlive === null) this.#isUnsure = true
    else if (this.isAlive) this.#end = Date.now() + AGE_MS
  }
}

test('a session lives for its cookie’s maxAge after its last use, and is gone afterwards', async () => {
  const use = fc.constantFrom('look', 'change', 'change and save at once', 'no use')
  const request = fc.record({ server, at: fc.nat(6 * AGE_MS), work: fc.nat(1.5 * AGE_MS), use })
  const requests = fc.array(request, { maxLength: 12 })

  const check = async (visits: Sample<typeof requests>): Promise<void> => {
    const cookie = await login()
    const expected = new Expected()
    const seen: { isAlive: boolean; expected: boolean | null }[] = []
    const look = (isAlive: boolean, was = expected.isAlive): void =>
      void seen.push({ isAlive, expected: was ?? isAlive })
    await Promise.all(
      visits.map(async (visit) => {
        const shop = shops[visit.server]
        await virtual.sleep(visit.at)
        const change = uses[visit.use]
        if (change === undefined) return writeBack(shop, cookie, visit.work, false)
        const was = expected.isAlive
        await shop.visit(cookie, async (under) => {
          const isAlive = under.session.user !== undefined
          look(isAlive, was)
          await virtual.sleep(visit.work)
          await change(under)
          if (isAlive) expected.used()
        })
      }),
    )
    await virtual.sleep(Math.max(0, expected.left - NEAR_MS))
    look((await shops[0].get(idIn(cookie))) !== null)
    await virtual.sleep(2 * NEAR_MS)
    look((await shops[1].get(idIn(cookie))) !== null)
    expect(seen.filter((one) => one.isAlive !== one.expected)).toEqual([])
  }
  await fc.assert(
    fc.property(requests, (visits) => virtual.run(check(visits))),
    { numRuns: runsOf(100) },
  )
})

type Sample<Arbitrary> = Arbitrary extends fc.Arbitrary<infer Value> ? Value : never
