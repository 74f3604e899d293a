// The page's numbers and keys on a real cluster, compared with what a client did.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { storedKey } from '@quorate/redis-commands'
import type { ClusterOverview, EntryDetails, EntryPage } from '@quorate/dashboard'
import { encodeProgram, type RawClient } from '@quorate/protocol'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { binPath } from '../../../cli/src/bin-path.ts'
import { freeDevPort, quorate, type Running, start, until } from '../../../cli/test/support/shell.ts'

const MAX_BYTES = 24 * 2 ** 20
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-page-'))
let port: number
let dev: Running
let url: string
let cache: Cache

beforeAll(async () => {
  port = await freeDevPort(3)
  const size = ['--shards', '2', '--max-bytes', `${MAX_BYTES}`, '--port', `${port}`]
  dev = start([process.execPath, binPath, 'dev', ...size, '--data', directory])
  url = await until(
    () => (dev.out().includes('ready ') ? /^page (\S+)$/m.exec(dev.err())?.[1] : undefined),
    () => `no page: ${dev.out()}${dev.err()}`,
  )
  cache = await connect(`127.0.0.1:${port}`, { timeout: 30_000, nearCacheBytes: 2 ** 20 })
}, 60_000)

afterAll(async () => {
  await cache?.close()
  dev.child.kill('SIGTERM')
  await dev.exit
  rmSync(directory, { recursive: true, force: true })
})

async function get<T>(route: string, query: Record<string, string> = {}): Promise<T> {
  const response = await fetch(`${url}page/${route}?${new URLSearchParams(query).toString()}`)
  if (!response.ok) throw new Error(`${response.status} ${await response.text()}`)
  return (await response.json()) as T
}

const open = (key: string | Uint8Array, from = '') =>
  get<EntryDetails | null>('entry', { id: Buffer.from(key).toString('hex'), from })

/** Follows a search through all its pages. */
async function search(match: string, db = '0', cursor = ''): Promise<string[]> {
  const { rows, next } = await get<EntryPage>('entries', { match, db, cursor })
  expect(rows.length).toBeLessThanOrEqual(50)
  return [...rows.map(({ name }) => name), ...(next === null ? [] : await search(match, db, next))].toSorted()
}

const numbered = (prefix: string, length: number): string[] =>
  Array.from({ length }, (_, at) => `${prefix}${100 + at}`)

test("the dashboard's keys, size, hits and evictions match the activity of a client", async () => {
  const keys = numbered('key:', 56)
  const value = new Uint8Array(500_000)
  // MessagePack adds five bytes to the value, and the shard one for its type.
  const entryBytes = 'key:100'.length + value.length + 6 + 64
  await cache.set('small', 1)
  for (let read = 0; read < 10; read += 1) {
    await cache.get('small')
    await cache.get('missing')
  }
  for (let read = 0; read < 10; read += 1) await cache.get('small', { consistency: 'lease' })
  for (let read = 0; read < 10; read += 1) await cache.get('small', { consistency: 'stale', maxAge: 60_000 })
  // Looking at a key must not count.
  expect([(await open('small'))?.type, await open('missing')]).toEqual(['number', null])
  await cache.del('small')
  for (const key of keys) await cache.set(key, value)

  let seen = ''
  const { left, totals } = await until(
    async () => {
      const now = {
        left: (await search('key:')).length,
        totals: (await get<ClusterOverview>('picture')).totals,
      }
      seen = JSON.stringify(now)
      return now.left * entryBytes <= MAX_BYTES && now.totals?.keys === now.left && now.totals.hits >= 30
        ? now
        : undefined
    },
    () => `the numbers do not settle: ${seen}`,
  )
  expect(totals).toMatchObject({
    keys: left,
    bytes: left * entryBytes,
    maxBytes: MAX_BYTES,
    hits: 30,
    misses: 10,
    evictions: keys.length - left,
  })
  expect(totals?.nearHits).toBeGreaterThan(0)
  const { out } = await quorate('status', '--endpoints', `127.0.0.1:${port}`)
  const [, count, evicted] =
    /^KEYS +SIZE +HIT RATE +EVICTED\n(\d+) +\d+ MiB of 24 MiB +75\.0 % +(\d+)$/m.exec(out) ?? []
  expect(Number(count) + Number(evicted), out).toBe(keys.length)
  await cache.delMany(keys)
})

test('the pages of a key search list every key once, across shards and within one slot', async () => {
  const [users, tagged] = [['user:', ...numbered('user:', 170)], numbered('{one}:', 120)]
  await Promise.all([...users, ...tagged, '\0db3\0user:3'].map((key) => cache.set(key, 1)))
  expect(await search('user:')).toEqual(users)
  expect(await search('{one}')).toEqual(tagged)
  expect(await search('*:11?')).toEqual([...users, ...tagged].filter((key) => key.includes(':11')))
  expect([await search('*:3'), await search('', '3'), await search('*:3', 'all')]).toEqual([
    [],
    ['user:3'],
    ['user:3'],
  ])
})

test('the pages of a search of all keys list every key of every store once', async () => {
  const names = numbered('shared:', 40)
  const keys = [0, 3, 31].flatMap((store) => names.map((name) => storedKey(store, Buffer.from(name))))
  await Promise.all(keys.map((key) => cache.set(key, 1)))
  const thrice = [...names, ...names, ...names].toSorted()
  for (const text of ['shared:', 's*ed:*', '*ared:*']) expect(await search(text, 'all'), text).toEqual(thrice)
  await cache.delMany(keys)
})

test('the dashboard shows the type, tags and time to live of an entry, even under a binary key', async () => {
  const binary = Uint8Array.of(0xff, 0x2a, 0)
  await cache.set(binary, Uint8Array.of(1, 0xfe))
  await cache.set('five', '5', { evict: false })
  await cache.set('long', 'x'.repeat(20_000))
  await cache.getOrSet('row', () => ({ id: 7 }), { ttl: 600_000, tags: ['rows'] })
  expect([await search('\\xff\\x2a'), await search('*\\x2a\\x00')]).toEqual([
    ['\\xff*\\x00'],
    ['\\xff*\\x00'],
  ])
  expect(await open(binary)).toMatchObject({
    isBinary: true,
    type: 'bytes',
    value: { format: 'hex', text: '01fe' },
  })
  expect(await open('five')).toMatchObject({ type: 'string', isEvictable: false, leftMs: null })
  expect((await open('long'))?.value).toEqual({ format: 'text', text: 'x'.repeat(16_384), isCut: true })
  const row = await open('row')
  expect(row).toMatchObject({ type: 'object', tags: ['rows'], value: { format: 'json', text: '{"id":7}' } })
  expect(row?.leftMs).toBeGreaterThan(400_000)
  expect(await search('*tags{*')).toEqual([])
  expect(await search('*tags{*', 'all')).not.toEqual([])
  expect((await search('', 'all')).filter((name) => name.includes('tags{'))).toEqual([])
})

test('the dashboard reads each type of collection page by page, even if its members are large', async () => {
  const [database, names] = [16, numbered('member:', 130)]
  const keyOf = (name: string) => storedKey(database, Buffer.from(name))
  const run = (lines: readonly string[]) => {
    const commands = lines.map((line) => ({
      database,
      argv: line.split(' ').map((word) => Buffer.from(word)),
    }))
    const body = encodeProgram({ commands, isTransaction: true })
    return (cache as Cache & RawClient).runProgram({ key: keyOf('any'), body, isReadOnly: false })
  }
  const rowsOf = async (name: string, from = ''): Promise<string[]> => {
    const { rows = [], next = null } = (await open(keyOf(name), from))?.members ?? {}
    expect(rows.length).toBeLessThan(names.length)
    return [...rows.map((row) => row.join(' ')), ...(next === null ? [] : await rowsOf(name, next))]
  }
  const pad = '.'.repeat(40)
  await run(
    names.flatMap((name, at) => [
      `HSET h ${name} ${pad}`,
      `SADD s ${name}${pad}`,
      `ZADD z ${at}.5 ${name}`,
      `RPUSH l ${name}`,
      `XADD x 1-${at} name ${name}`,
    ]),
  )
  expect(await search('', '16')).toEqual(['h', 'l', 's', 'x', 'z'])
  expect((await rowsOf('h')).toSorted()).toEqual(names.map((name) => `${name} ${pad}`))
  expect((await rowsOf('s')).toSorted()).toEqual(names.map((name) => name + pad))
  expect(await rowsOf('z')).toEqual(names.map((name, at) => `${at} ${at}.5 ${name}`))
  expect(await rowsOf('l')).toEqual(names.map((name, at) => `${at} ${name}`))
  expect(await rowsOf('x')).toEqual(names.map((name, at) => `1-${at} name=${name}`))
  const indexes = [0, 1, 2, 3, 4, 5, 6]
  for (const _ of indexes) await run([`RPUSH large ${'x'.repeat(500_000)}`])
  expect(await rowsOf('large')).toEqual(indexes.map((at) => `${at} ${'x'.repeat(1000)}…`))
})

test('the dashboard refuses a malformed key search with the reason', async () => {
  await expect(search('', '32')).rejects.toThrow('400 db must be')
  await expect(search('*'.padEnd(1025, 'x'))).rejects.toThrow('400 a search may have at most')
  for (const cursor of ['x', '0-16384-', '0-1-ff', '1-0-'])
    await expect(search('user', '0', cursor)).rejects.toThrow('400 the cursor')
  await expect(open('')).rejects.toThrow('400 id must be')
})

test('the dashboard lists, finds and opens keys of 16 KiB, at dev and at a node', async () => {
  const keys = numbered('{long}', 52).map((key) => key.padEnd(16_384, 'k'))
  await cache.setMany(keys.map((key) => [key, 1]))
  const { httpAddress } = (await cache.status())[0]?.status ?? {}
  for (const base of [url, `http://${String(httpAddress)}/`]) {
    const post = (route: string, query: Record<string, string>) =>
      fetch(`${base}page/${route}`, { method: 'POST', body: new URLSearchParams(query) })
    const list = async (match: string, cursor = ''): Promise<string[]> => {
      const { rows, next } = (await (await post('entries', { match, cursor })).json()) as EntryPage
      return [...rows.map(({ name }) => name), ...(next === null ? [] : await list(match, next))].toSorted()
    }
    expect(await list('{long}')).toEqual(keys)
    const [key = ''] = keys
    expect(await list(key.replaceAll('k', '\\x6b'))).toEqual([key])
    expect(await (await post('entry', { id: Buffer.from(key).toString('hex') })).json()).toMatchObject({
      name: key,
    })
    expect((await post('entries', { match: `${key}k` })).status).toBe(400)
  }
})
