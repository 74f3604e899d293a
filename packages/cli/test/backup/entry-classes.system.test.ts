// Sessions, their end marks and rate limits in a full cache on a real node: through a slot move, a restart, a backup and a restore.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { promisify } from 'node:util'
import { type Client, connect } from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import { slotOf } from '@quorate/protocol'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { QuorateSessionStore } from '../../../express-session/src/index.ts'
import { QuorateKeyv } from '../../../keyv/src/index.ts'
import { connectFromHere } from '../../src/connection/container-client.ts'
import type { CliContext } from '../../src/context.ts'
import { run } from '../../src/run.ts'

const LIMIT = 2_000_000
const PAGE = 'x'.repeat(20_000)
const RULE = { max: 1, window: '1h' } as const
const ids = Array.from({ length: 1_000 }, (_, at) => `visitor-${at}`)
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-classes-'))
afterAll(() => rmSync(directory, { recursive: true, force: true }))

class Site {
  node!: QuorateNode
  cache!: Client
  store!: QuorateSessionStore
  #pages = 0

  static async start(name: string): Promise<Site> {
    const site = new Site()
    await site.open(name)
    onTestFinished(() => site.close())
    return site
  }

  async open(name: string): Promise<void> {
    const options = { shards: 1, maxBytes: LIMIT, allowAdmin: true, settings: { shardBytesMin: 0 } }
    this.node = createNode({ name, dataDirectory: path.join(directory, name), ...options })
    await this.node.start()
    this.cache = await connect(this.node.status().clientAddress, { timeout: '30s' })
    this.store = new QuorateSessionStore(this.cache)
  }

  async close(): Promise<void> {
    await this.cache.close()
    await this.node.stop()
  }

  session(method: 'get' | 'set' | 'destroy', ...args: unknown[]): Promise<unknown> {
    return promisify(this.store[method].bind(this.store))(...args)
  }

  signIn(id: string, note = ''): Promise<unknown> {
    return this.session('set', id, { cookie: { originalMaxAge: null }, user: id, note })
  }

  /** Writes ten times the limit in pages, and reads each twice. */
  async flood(): Promise<void> {
    for (const end = this.#pages + (10 * LIMIT) / PAGE.length; this.#pages < end;) {
      const keys = Array.from({ length: 5 }, () => `page:${(this.#pages += 1)}`)
      await Promise.all(keys.map((key) => this.cache.set(key, PAGE, { ttl: '1h' })))
      await Promise.all([this.cache.getMany(keys), this.cache.getMany(keys)])
    }
  }

  /** Counts by scans, because a read would protect what it finds. */
  async counts(): Promise<number[]> {
    const raw = (prefix: string) => this.cache.keyspace(prefix, { codec: 'raw' }).scan()
    const counts = []
    for (const prefix of ['session:', 'ended/session:', 'logins:', 'keyv/generation/']) {
      let count = 0
      for await (const _ of raw(prefix)) count += 1
      counts.push(count)
    }
    return counts
  }

  async typed(...args: string[]): Promise<void> {
    const { code, err } = await this.tried(...args)
    expect(code, err).toBe(0)
  }

  async tried(...args: string[]): Promise<{ code: number; err: string }> {
    let err = ''
    const code = await run([...args, '--rate', '0', '--endpoints', this.node.status().clientAddress], {
      ...({} as CliContext),
      out: () => {},
      err: (text) => (err += text),
      drainOutput: async () => true,
      signal: new AbortController().signal,
      screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
      connect: (addresses, options) => connectFromHere({}, addresses, options),
    })
    return { code, err }
  }
}

test('sessions, end marks, rate limits and the generation of Keyv outlast ten times the limit, wherever they go', async () => {
  const all = [1_000, 1, 1_000, 1]
  const site = await Site.start('first')
  await Promise.all([...ids, 'gone'].map((id) => site.signIn(id)))
  await site.session('destroy', 'gone')
  await Promise.all(ids.map((id) => site.cache.limit(`logins:${id}`, RULE)))
  await Object.assign(new QuorateKeyv(site.cache), { namespace: 'rows' }).set('rows:1', '1')
  const rows = await site.node.slotEntries(1, slotOf(Buffer.from('keyv:rows:1')))
  expect(rows?.map(({ entryClass }) => entryClass)).toContain('loaded')
  await site.flood()
  expect(await site.counts()).toEqual(all)

  await site.cache.admin.apply({ shards: { do: 'add' } })
  await site.cache.admin.settled({ timeout: 60_000 })
  expect(site.node.status().shards.filter(({ keys }) => keys > 500)).toHaveLength(2)
  await site.flood()
  expect(await site.counts()).toEqual(all)

  await site.close()
  await site.open('first')
  await site.flood()
  expect(await site.counts()).toEqual(all)

  const file = path.join(directory, 'saved.bak')
  await site.typed('backup', file)
  const restored = await Site.start('second')
  await restored.typed('restore', file)
  expect(await restored.counts()).toEqual([0, 0, 1_000, 1])
  await restored.typed('restore', file, '--prefix', '')
  await restored.flood()
  expect(await restored.counts()).toEqual(all)
  expect(await restored.cache.limit('logins:visitor-7', RULE)).toMatchObject({ allowed: false })
  expect(await restored.session('get', 'visitor-7')).toMatchObject({ user: 'visitor-7' })
}, 120_000)

test('a cluster that holds only sessions refuses no write when it is full', async () => {
  const site = await Site.start('sessions')
  for (let round = 0; round < 5; round += 1)
    for (let at = 0; at < ids.length; at += 50)
      await Promise.all(ids.slice(at, at + 50).map((id) => site.signIn(`${id}.${round}`, 'x'.repeat(1_000))))
  const { bytes, evictions } = site.node.status().shards.find(({ group }) => group === 1)
  expect([bytes > 0.9 * LIMIT, evictions > 2_000]).toEqual([true, true])
}, 120_000)

test('a restore into a cache that never evicts refuses the excess, and resumes under a higher limit', async () => {
  const file = path.join(directory, 'refusing.bak')
  const site = await Site.start('refusing')
  const keys = Array.from({ length: 60 }, (_, at) => `page:${at}`)
  const stored = async (): Promise<number> => (await Array.fromAsync(site.cache.scan(''))).length
  await site.cache.admin.apply({ redis: { cachePolicy: 'noeviction' } })
  await Promise.all(keys.map((key) => site.cache.set(key, PAGE)))
  await site.typed('backup', file)
  await Promise.all(keys.map((key) => site.cache.del(key)))
  await site.cache.set('older', PAGE)
  await site.cache.admin.apply({ maxBytes: LIMIT / 2 })
  expect(await site.tried('restore', file)).toEqual({
    code: 1,
    err: expect.stringContaining('the excess will be refused'),
  })
  expect(await stored()).toBeGreaterThan(40)
  await site.cache.admin.apply({ maxBytes: LIMIT })
  await site.typed('restore', file)
  expect(await stored()).toBe(keys.length + 1)
})
