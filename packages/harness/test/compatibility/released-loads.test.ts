// The client of the last release and today's client share keys, fill leases and tag state. Both run on one simulated cluster.
import process from 'node:process'
import type { Cache, LoadContext } from '@quorate/client'
import { tagStatePrefix } from '@quorate/protocol'
import { beforeAll, describe, expect, it } from 'vitest'
import { propertySeed } from '../../../../scripts/property-runs.ts'
import { type LoadedRows, TagChecker } from '../../src/shared/check/tags.ts'
import { SeededRandom } from '../../src/shared/seeded-random.ts'
import { NearWorld } from '../support/near-world.ts'
import { releasedConnect } from '../support/released-client.ts'

/** The number of random steps of each caller. The nightly tier sets it. */
const STEPS = Number(process.env['RELEASED_STEPS'] ?? 25)
const CALLERS = 3
const TAGS = ['user:1', 'user:2', 'news']
const STATE_KEYS = ['head', 'family/user', 'family/', ...TAGS.flatMap((tag) => [`tag/${tag}`, `hard/${tag}`])]
const ttl = 600_000

describe('beside the client of the last release', () => {
  let near: NearWorld
  let clients: Record<'released' | 'today', Cache>

  beforeAll(async () => {
    near = await NearWorld.start({ seed: propertySeed(1), shards: 2 })
    const released = await near.program({}, releasedConnect())
    clients = { released: released.cache, today: (await near.program()).cache }
  })

  const sleep = (ms: number): Promise<void> =>
    new Promise((resolve) => void near.world.process.timers.after(ms, resolve))

  describe.each([
    ['released', 'today'],
    ['today', 'released'],
  ] as const)('if the %s client is first', (first, second) => {
    it.each([[undefined], [['user:7']]])('a cold key with the tags %j has one loader', async (tags) => {
      const loaders: string[] = []
      const load = (name: typeof first): Promise<unknown> =>
        clients[name].getOrSet(
          `cold-${first}-${String(tags)}`,
          async () => {
            loaders.push(name)
            // Outlasts the lease, which its holder must therefore renew.
            await sleep(600)
            return name
          },
          { ttl, tags, timeout: 1_000 },
        )
      const holder = load(first)
      await near.until(() => loaders.length > 0)
      expect(await near.wait(Promise.all([holder, load(second), load(second)]))).toEqual([
        first,
        first,
        first,
      ])
      expect(loaders).toEqual([first])
    })

    it('the other client finds its value, and its invalidation ends a load of the other client', async () => {
      const [key, tags] = [`row-${first}`, [`row:${first}`]]
      const load = (name: typeof first, loader: () => unknown): Promise<unknown> =>
        near.wait(clients[name].getOrSet(key, loader, { ttl, tags }))
      await load(first, () => 1)
      expect(await load(second, () => 2)).toBe(1)
      await near.wait(clients[second].invalidate(tags))
      expect(await near.wait(clients[first].get(key))).toBeUndefined()
      expect(await load(second, () => clients[first].invalidate(tags).then(() => 3))).toBe(3)
      expect(await load(first, () => 4)).toBe(4)
    })
  })

  describe.each([[undefined], [['user:9']]])('an entry with a stale window and the tags %j', (tags) => {
    const options = { ttl: 1_000, staleIfError: ttl, tags }

    it.each([
      ['released', 'today'],
      ['today', 'released'],
    ] as const)(
      'that the %s client has written is stale for the other after its ttl',
      async (first, second) => {
        const [writer, reader] = [clients[first], clients[second]]
        const key = `window-${first}-${String(tags)}`
        await near.wait(writer.getOrSet(key, () => 'first', options))
        expect(await near.wait(reader.get(key))).toBe('first')
        await near.pass(options.ttl)
        expect(await near.wait(reader.get(key))).toBeUndefined()
        const fail = (): Promise<never> => Promise.reject(new Error('the database is down'))
        expect(await near.wait(reader.getOrSet(key, fail, options))).toBe('first')
        expect(await near.wait(reader.getOrSet(key, () => 'second', options))).toBe('second')
      },
    )
  })

  it('no read returns an invalidated value, while both clients load, invalidate and lose tag state', async () => {
    const checker = new TagChecker(TAGS)
    const step = async (name: keyof typeof clients, random: SeededRandom): Promise<void> => {
      const entries = clients[name].keyspace<LoadedRows>('rows:', { tagScope: 'rows:' })
      const tag = random.pick(TAGS)
      const key = `${tag}/${random.below(2)}`
      const allowStale = random.chance(0.3)
      const action = random.pick([
        'load',
        'load',
        'load',
        'load',
        'get',
        'set',
        'invalidate',
        'lose',
      ] as const)
      const check = checker.beginRead({
        description: `${action} of ${key} by the ${name} client`,
        allowStale,
      })
      const query = async (): Promise<LoadedRows> => {
        const rows = checker.load([tag])
        await sleep(random.exponential(5))
        return rows
      }
      if (action === 'get') check(await entries.get(key, { allowStale }))
      else if (action === 'lose') await clients[name].del(tagStatePrefix('rows:') + random.pick(STATE_KEYS))
      else if (action === 'set') {
        const since = await entries.moment()
        await entries.set(key, await query(), { ttl, tags: [tag], since, allowStale })
      } else if (action === 'invalidate') {
        const acknowledge = checker.commit([tag], allowStale ? 'soft' : 'hard')
        await entries.invalidate(tag, { stale: allowStale })
        acknowledge()
      } else {
        const tags = random.chance(0.5) ? [tag] : undefined
        const loader = (context: LoadContext): Promise<LoadedRows> => {
          if (tags === undefined) context.tag(tag)
          return query()
        }
        check(await entries.getOrSet(key, loader, { ttl, tags, staleWhileRevalidate: allowStale ? 500 : 0 }))
      }
    }
    const callers = (['released', 'today'] as const).flatMap((name) =>
      Array.from({ length: CALLERS }, async (_, at) => {
        const random = new SeededRandom(near.world.seed, `${name}-${at}`)
        for (let steps = 0; steps < STEPS; steps += 1) await step(name, random)
      }),
    )
    await near.world.time.until(Promise.all(callers), STEPS * 1_000)
    expect(checker.violations).toEqual([])
    expect(Math.min(checker.hits, checker.invalidations)).toBeGreaterThan(STEPS / 8)
  })
})
