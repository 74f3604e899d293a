// Features that store keys or versions of their own, read back as their users would: after backups and exports, and with limited tokens.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { promisify } from 'node:util'
import { type Cache, type Codec, type CodecName, connect } from '@quorate/client'
import { IN_ALL_STORES, type RawClient, tagStatePrefix, VACANT } from '@quorate/protocol'
import { afterAll, beforeAll, beforeEach, describe, expect, onTestFinished, test } from 'vitest'
import { storedCodec } from '../../src/files/stored-value.ts'
import { QuorateSessionStore } from '../../../express-session/src/index.ts'
import { QuorateKeyv } from '../../../keyv/src/index.ts'
import { type ScannedCache, scanSelected } from '../../src/backup/scan-selected.ts'
import { binPath } from '../../src/bin-path.ts'
import { connectFromHere } from '../../src/connection/container-client.ts'
import type { CliContext } from '../../src/context.ts'
import { run } from '../../src/run.ts'
import { freeDevPort, type Running, start, until } from '../support/shell.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-companions-'))
const file = (name: string): string => path.join(directory, name)
let endpoint: string
let node: Running
let cache: Cache
/** Lists keys whatever codec wrote their values. */
let raw: Cache

/** Runs a command in this process, with the token of this name. */
async function typedAs(
  token: string,
  ...args: string[]
): Promise<{ code: number; out: string; err: string }> {
  let [out, err] = ['', '']
  const code = await run([...args, '--endpoints', endpoint, '--token-file', file(token)], {
    ...({} as CliContext),
    out: (text) => (out += text),
    err: (text) => (err += text),
    drainOutput: async () => true,
    signal: new AbortController().signal,
    screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
    connect: (addresses, options) => connectFromHere({}, addresses, options),
  })
  return { code, out, err }
}

async function typed(...args: string[]): Promise<Record<string, unknown>> {
  const { code, out, err } = await typedAs('all', ...args, '-o', 'json')
  expect(code, err).toBe(0)
  return JSON.parse(out) as Record<string, unknown>
}

async function createToken(name: string, ...flags: string[]): Promise<true | undefined> {
  const { code, out } = await typedAs('data/admin-token', 'token', 'create', name, ...flags)
  if (code !== 0) return undefined
  writeFileSync(file(name), out, { mode: 0o600 })
  return true
}

const connectAs = (name: string, codec: Codec | CodecName = 'msgpack'): Promise<Cache> =>
  connect(endpoint, { token: readFileSync(file(name), 'utf8').trim(), timeout: 30_000, codec })

/** Connects with a new token of this name, which may read and write one prefix. */
async function limitedTo(name: string, prefix: string): Promise<Cache> {
  expect(await createToken(name, '--rights', 'read,write', '--prefix', prefix)).toBe(true)
  const limited = await connectAs(name)
  onTestFinished(() => limited.close())
  return limited
}

async function allKeys(): Promise<string[]> {
  const keys = []
  for await (const { key } of raw.scan('', IN_ALL_STORES)) keys.push(key)
  return keys.toSorted()
}

const loseEverything = async (): Promise<unknown> => cache.delMany(await allKeys())

beforeAll(async () => {
  const port = await freeDevPort(1)
  endpoint = `127.0.0.1:${port}`
  const peer = `127.0.0.1:${port + 100}`
  const flags = ['--listen', endpoint, '--peer-listen', peer, '--bootstrap', `n1=${peer}`, '--shards', '2']
  node = start([
    process.execPath,
    binPath,
    'serve',
    '--id',
    'n1',
    '--data',
    file('data'),
    '--tokens',
    ...flags,
  ])
  await until(
    () => createToken('all', '--rights', 'read,write,admin'),
    () => node.err(),
    60_000,
  )
  cache = await connectAs('all')
  raw = await connectAs('all', storedCodec)
})

beforeEach(loseEverything)

afterAll(async () => {
  await Promise.all([cache.close(), raw.close()])
  node.child.kill('SIGTERM')
  await node.exit
  rmSync(directory, { recursive: true, force: true })
})

function keyvOf(namespace: string, client = cache, prefix = 'keyv'): QuorateKeyv {
  return Object.assign(new QuorateKeyv(client, { prefix }), { namespace })
}

/** As Keyv's default serializer stores a value. */
const serialized = (value: string): string => JSON.stringify({ value })
const [ada, grace] = [serialized('Ada'), serialized('Grace')]

describe.each([
  ['backup', 'restore', 'saved.bak'],
  ['export', 'import', 'saved.jsonl'],
])('%s and %s', (saving, loading, name) => {
  const save = (...flags: string[]) => typed(saving, file(name), '--force', '--rate', '0', ...flags)
  const load = (...flags: string[]) => typed(loading, file(name), '--rate', '0', ...flags)

  test('a saved value takes the place of a placeholder, but not of a value', async () => {
    const large = 'x'.repeat(1_100_000)
    await Promise.all([cache.set('small', 'saved'), cache.set('large', large), cache.set('kept', 'saved')])
    await keyvOf('users').set('1', ada)
    await save()
    for (const key of await allKeys()) await cache.set(key, key === 'kept' ? large : VACANT)
    expect(await load()).toMatchObject({ written: 4, present: 1 })
    const found = [await cache.get('small'), await cache.get('large'), await cache.get('kept')]
    expect(found.map((value) => (value === large ? 'large' : value))).toEqual(['saved', 'large', 'large'])
    expect(await keyvOf('users').get('1')).toBe(ada)
  })

  test('tagged entries come back with their tags, and entries that were invalidated meanwhile stay invalid', async () => {
    for (const key of ['a', 'b']) await cache.set(key, key, { tags: [key] })
    expect(await save()).toMatchObject({ entries: 2 })
    await cache.invalidate('a')
    await loseEverything()
    await load('--replace', '--prefix', '')
    expect([await cache.get('a'), await cache.get('b')]).toEqual([undefined, 'b'])
    await cache.invalidate('b')
    expect(await cache.get('b')).toBeUndefined()
  })

  test('Keyv entries come back for any namespace, prefix and codec, except entries that were cleared', async () => {
    const json = await connectAs('all', 'json')
    onTestFinished(() => json.close())
    const stores = [
      keyvOf('users'),
      keyvOf(''),
      keyvOf('ü:b', cache, 'app:keyv'),
      keyvOf('users', json, 'json'),
    ]
    const keysOf = ({ namespace }: QuorateKeyv) => [`${namespace}:1`, 'apart', `${namespace}:old`, 'old']
    for (const store of stores) {
      await store.setMany(keysOf(store).map((key) => ({ key, value: grace })))
      await store.clear()
      await store.setMany(
        keysOf(store)
          .slice(0, 2)
          .map((key) => ({ key, value: ada })),
      )
    }
    await save()
    await loseEverything()
    expect(await load()).toMatchObject({ written: 12, cleared: saving === 'backup' ? 8 : 0 })
    for (const store of stores)
      expect(await store.getMany(keysOf(store))).toEqual([ada, ada, undefined, undefined])
    expect(await load()).toMatchObject({ written: 0, present: 12 })
  })

  test.each([[[]], [['--prefix', 'keyv:users:']]])(
    'Keyv entries of a Redis database come back with the flags %j, except entries that were cleared',
    async (flags) => {
      const store = Object.assign(new QuorateKeyv(cache.database(2)), { namespace: 'users' })
      await store.set('users:old', grace)
      await store.clear()
      await store.setMany(['users:1', 'apart'].map((key) => ({ key, value: ada })))
      await save(...flags)
      await loseEverything()
      expect(await load(...flags)).toMatchObject({ written: 3, cleared: saving === 'backup' ? 1 : 0 })
      expect(await store.getMany(['users:1', 'apart', 'users:old'])).toEqual([ada, ada, undefined])
    },
  )

  test('loaded Keyv entries join a namespace that is in use, and replace cleared entries', async () => {
    const store = keyvOf('users')
    const keys = ['users:1', 'users:2', 'users:3']
    await store.setMany(keys.slice(0, 2).map((key) => ({ key, value: ada })))
    await save()
    await store.clear()
    await store.setMany(keys.slice(1).map((key) => ({ key, value: grace })))
    await load()
    expect(await store.getMany(keys)).toEqual([ada, grace, grace])
    expect(await load('--replace')).toMatchObject({ written: 3, present: 0 })
    expect(await store.getMany(keys)).toEqual([ada, ada, grace])
  })

  test('a Keyv entry whose generation is not in the file is loaded only if the cluster still has that generation', async () => {
    const store = keyvOf('users')
    await store.set('users:1', ada)
    await save('--except', 'keyv/generation/')
    await store.delete('users:1')
    await load()
    expect(await store.get('users:1')).toBe(ada)
    await loseEverything()
    expect(await load()).toMatchObject({ written: 0, cleared: 1 })
    expect(await allKeys()).toEqual([])
  })

  test.each(['saving', 'loading'])(
    '--prefix and --except also select the internal keys that belong to an entry when %s',
    async (step) => {
      const select = async (...flags: string[]): Promise<string[]> => {
        await cache.setMany(['\0db3\0a:1', '\0db15\0b:1', 'a:1', 'ended/a:1'].map((key) => [key, 2]))
        for (const namespace of ['users', 'users2'])
          await keyvOf(namespace).setMany([`${namespace}:1`, '2'].map((key) => ({ key, value: ada })))
        await save(...(step === 'saving' ? flags : []))
        await loseEverything()
        await load(...(step === 'loading' ? flags : []))
        return allKeys()
      }
      expect(await select('--prefix', 'a:')).toEqual(['\0db3\0a:1', 'a:1', 'ended/a:1'])
      expect(await select('--except', 'a:', '--except', 'keyv:')).toEqual(['\0db15\0b:1', 'ended/a:1'])
      expect(await select('--prefix', 'keyv:users:')).toEqual([
        'keyv/apart/5/users/2',
        'keyv/generation/users',
        'keyv:users:1',
      ])
      expect(await keyvOf('users').getMany(['users:1', '2'])).toEqual([ada, ada])
    },
  )
})

test.each([
  ['restore', 'quorate.bak'],
  ['import', 'entries.jsonl'],
])('%s brings back the Keyv entries from the %s that release 66dfe779 wrote', async (command, name) => {
  const saved = path.join(import.meta.dirname, '../../../harness/test/released/66dfe779/files', name)
  // The files have a key that is no text, which `loseEverything` cannot name.
  onTestFinished(async () => void (await cache.del(Uint8Array.of(255, 254, 0, 10))))
  expect(await typed(command, saved)).toMatchObject({ cleared: 1 })
  const found = await keyvOf('kept').getMany(['kept:ada', 'kept:grace'])
  expect(found).toEqual(['{"value":{"name":"Ada"}}', undefined])
})

test('an export has no entry that is invalidated or that Keyv has cleared', async () => {
  const other = cache.keyspace('other:', { tagScope: 'other:' })
  for (const key of ['ended', 'valid']) await cache.set(key, key, { tags: [key] })
  await other.set('ended', 1, { tags: ['ended'] })
  await Promise.all([
    cache.invalidate('ended'),
    other.invalidate('ended'),
    keyvOf('users').set('users:1', ada),
  ])
  await keyvOf('users').clear()
  const exported = async (...flags: string[]): Promise<string[]> => {
    await typed('export', file('visible.jsonl'), '--force', '--rate', '0', ...flags)
    const lines = readFileSync(file('visible.jsonl'), 'utf8').trim().split('\n')
    return lines.map((line) => (JSON.parse(line) as { key: string }).key).toSorted()
  }
  expect(await exported()).toEqual(['other:ended', 'valid'])
  expect(await exported('--tag-scope', 'other:')).toEqual(['ended', 'valid'])
})

test('import --ttl applies to an unversioned row whose key only looks like a Keyv generation key', async () => {
  writeFileSync(file('flags.csv'), 'key,value\nimage/generation/7,1\n')
  await typed('import', file('flags.csv'), '--ttl', '1h')
  expect((await cache.getEntry('image/generation/7'))?.ttl).toBeGreaterThan(0)
})

test('the number of scans in an export does not grow with the number of namespaces', async () => {
  const namespaces = Array.from({ length: 40 }, (_, at) => `user${at}`)
  await Promise.all([...namespaces, 'other'].map((namespace) => keyvOf(namespace).set('1', ada)))
  let scans = 0
  const counting = {
    getEntry: raw.getEntry.bind(raw),
    scanKeys: (...args: Parameters<RawClient['scanKeys']>) => {
      if (args[0].slots.some(({ first, last }) => first < last)) scans += 1
      return (raw as Cache & RawClient).scanKeys(...args)
    },
    scan: (...args: Parameters<Cache['scan']>) => {
      scans += 1
      return raw.scan(...args)
    },
  } as ScannedCache
  const call = { timeout: 30_000, signal: new AbortController().signal }
  const keys = []
  for await (const { key } of scanSelected(counting, ['keyv:user'], call))
    keys.push(Buffer.from(key).toString())
  expect(keys.toSorted()).toEqual((await allKeys()).filter((key) => key.includes('/user')))
  expect(scans).toBeLessThan(10)

  // This token may not scan the entries of all namespaces at once.
  await limitedTo('many', 'keyv:user')
  const { code, err } = await typedAs('many', 'export', file('many.jsonl'), '--prefix', 'keyv:user')
  expect(code, err).toBe(0)
  expect(readFileSync(file('many.jsonl'), 'utf8').trim().split('\n')).toHaveLength(80)
})

test('an export finds the keys of one Redis database in the slot of another, and counts a lock that is alone in its database', async () => {
  const keys = ['\0db17\0{17}a:1', '\0db3\0a:{17}']
  await cache.setMany(keys.map((key) => [key, 2]))
  const summary = await cache.lock('\0db20\0{20}a:lock', {}, () =>
    typed('export', file('slots.jsonl'), '--prefix', 'a:'),
  )
  expect(summary).toMatchObject({ entries: 2, locks: 1 })
})

describe('tokens with a prefix', () => {
  test('express-session can save and destroy sessions with a prefix token, and a restore skips those sessions', async () => {
    const store = new QuorateSessionStore(await limitedTo('web', 'web:'), { prefix: 'web:' })
    await promisify(store.set.bind(store))('1', { cookie: { originalMaxAge: 600_000 } })
    expect(await promisify(store.length.bind(store))()).toBe(1)
    await typed('backup', file('sessions.bak'))
    await promisify(store.destroy.bind(store))('1')
    expect(await typed('restore', file('sessions.bak'))).toMatchObject({ leftOut: { sessions: 1 } })
    expect(await allKeys()).toEqual(['ended/web:1'])
  })

  test('getOrSet can reload a stale value in the background with a prefix token', async () => {
    const limited = await limitedTo('loader', 'app:')
    const options = { ttl: 1, staleWhileRevalidate: 600_000 }
    await limited.getOrSet('app:1', () => 'old', options)
    await expect.poll(() => limited.getOrSet('app:1', () => 'new', options), { timeout: 10_000 }).toBe('new')
  })

  test('Keyv can use, export, import and clear one namespace with a token for that namespace', async () => {
    const limited = await limitedTo('users', 'keyv:users:')
    const [store, keys] = [keyvOf('users', limited), ['users:1', 'users:2']]
    await store.setMany(keys.map((key) => ({ key, value: ada })))
    await keyvOf('users2').set('users2:1', grace)
    const flags = [file('users.jsonl'), '--prefix', 'keyv:users:']
    expect(await typedAs('users', 'export', ...flags)).toMatchObject({ code: 0 })
    await store.clear()
    expect(await store.getMany(keys)).toEqual([undefined, undefined])
    expect(await typedAs('users', 'import', ...flags)).toMatchObject({ code: 0 })
    const found = []
    for await (const entry of store.iterator()) found.push(entry)
    expect(Object.fromEntries(found)).toEqual({ 'users:1': ada, 'users:2': ada })
    await expect(keyvOf('users2', limited).clear()).rejects.toHaveProperty('key', 'keyv/generation/users2')
  })

  test('Keyv can use keys that lack their namespace if its token covers all namespaces', async () => {
    const store = keyvOf('users', await limitedTo('keyv', 'keyv:'))
    await store.set('1', ada)
    expect([await store.get('1'), await store.delete('1')]).toEqual([ada, true])
  })

  test('an export with a prefix token includes the matching keys of all Redis databases', async () => {
    await limitedTo('redis', 'a:')
    await cache.setMany(['\0db3\0a:1', '\0db3\0b:1'].map((key) => [key, 2]))
    await typedAs('redis', 'export', file('redis.jsonl'), '--prefix', 'a:')
    expect(JSON.parse(readFileSync(file('redis.jsonl'), 'utf8'))).toMatchObject({ key: '\0db3\0a:1' })
  })

  test('the error for a token without access names the prefix of the forbidden key', async () => {
    const limited = await limitedTo('named', 'a:')
    await expect(limited.get('b:1')).rejects.toThrow('right to read the key "b:…"')
    await expect(limited.set('\0db3\0b:1', 1)).rejects.toThrow('right to write the key "b:…"')
    await expect(limited.incr('b:1', 1, { ttl: 1_000 })).rejects.toThrow('right to write the key "b:…"')
    await expect(limited.lock('b:1')).rejects.toThrow('not allowed to write the key "b:…"')
    const changes = ['a:{t}', 'b:{t}1', 'b:{t}2'].map((key) => ({ op: 'del' as const, key }))
    await expect(limited.transact(changes)).rejects.toThrow(/all of the keys "a:…", "b:…"$/)
    await expect(limited.scan('b:')[Symbol.asyncIterator]().next()).rejects.toThrow('the prefix "b:"')
    await expect(limited.invalidate('user:1')).rejects.toThrow('the state of tags; set tagScope')
    await expect(limited.watch({ key: 'b:1' }).ready).rejects.toThrow('the key "b:…"')
  })
})

describe('tags', () => {
  const scope = ['--tag-scope', 'shop:']

  test('an import skips the tag state that an older release exported', async () => {
    await cache.set('a', 1, { tags: ['a'] })
    await cache.invalidate('a')
    writeFileSync(file('old.jsonl'), `${JSON.stringify({ key: `${tagStatePrefix('')}tag/a`, value: 1 })}\n`)
    expect(await typed('import', file('old.jsonl'), '--replace')).toMatchObject({ written: 0, leftOut: 1 })
    expect(await cache.get('a')).toBeUndefined()
  })

  test('invalidate hides the entries with its tags in its scope, and get and scan still show the other entries', async () => {
    const shop = cache.keyspace('shop:', { tagScope: 'shop:' })
    for (const key of ['a', 'b']) await shop.set(key, key, { tags: [key], allowStale: true })
    await typed('invalidate', 'a')
    expect(await typed('get', 'shop:a', ...scope)).toMatchObject({ value: 'a', tags: ['a'] })
    await typed('invalidate', 'a', '--stale', ...scope)
    expect(await shop.getEntry('a', { allowStale: true })).toMatchObject({ stale: true })
    await typed('invalidate', 'a', ...scope)
    expect(await shop.getEntry('a', { allowStale: true })).toBeUndefined()
    expect(await typed('scan', ...scope)).toMatchObject([{ key: 'shop:b', value: 'b' }])
    await typed('invalidate', '--all', ...scope)
    expect(await typed('scan', ...scope)).toEqual([])
  })

  test.each([[[]], [['a', '--all']], [['--all', '--stale']], [['']], [['a', '--tag-scope', '{}']]])(
    'invalidate refuses the arguments %j',
    async (args) => {
      expect(await typedAs('all', 'invalidate', ...args)).toMatchObject({ code: 2, out: '' })
    },
  )

  test('del --prefix deletes tagged entries of any scope', async () => {
    await cache.keyspace('shop:', { tagScope: 'shop:' }).set('a', 1, { tags: ['a'] })
    expect(await typed('del', '--prefix', 'shop:')).toMatchObject({ count: 1 })
  })
})

test('get and export skip a value in its stale window, and a backup keeps the window', async () => {
  const options = { staleIfError: '1d' } as const
  const stale = (key: string) =>
    cache.getOrSet(key, () => Promise.reject(new Error('no source')), { ...options, ttl: '1h' })
  await cache.getOrSet('window:fresh', () => 'fresh', { ...options, ttl: '1h' })
  await cache.getOrSet('window:expired', () => 'expired', { ...options, ttl: 1 })
  await expect.poll(() => cache.has('window:expired')).toBe(false)
  expect(await typedAs('all', 'get', 'window:expired')).toMatchObject({ code: 3, out: '' })
  await typed('export', file('windows.jsonl'), '--prefix', 'window:')
  await typed('backup', file('windows.bak'))
  for (const command of [
    ['import', file('windows.jsonl')],
    ['restore', file('windows.bak')],
  ]) {
    await typed('del', '--prefix', 'window:')
    await expect(stale('window:expired')).rejects.toThrow('no source')
    await typed(...command)
    expect(await cache.get('window:expired')).toBeUndefined()
    const { value, ttl } = (await cache.getEntry('window:fresh')) ?? {}
    expect(value).toBe('fresh')
    expect(ttl).toBeLessThan(2 * 3_600_000)
  }
  expect(await stale('window:expired')).toBe('expired')
})

test('a load that began before del --prefix is not stored, and its placeholder is not counted', async () => {
  await cache.set('row:kept', 'old')
  const loaded = await cache.getOrSet(
    'row:loading',
    async () => {
      expect(await typed('del', '--prefix', 'row:')).toMatchObject({ count: 1 })
      return 'old'
    },
    { ttl: '1h' },
  )
  expect([loaded, await cache.get('row:loading')]).toEqual(['old', undefined])
})

test('restore --replace says that other keys stay, unless the cluster is empty', async () => {
  const restore = async (...flags: string[]) =>
    (await typedAs('all', 'restore', file('seats.bak'), ...flags)).err
  await cache.set('seat:1', 'free')
  await typed('backup', file('seats.bak'))
  await cache.set('seat:2', 'sold')
  expect(await restore('--replace')).toContain('keys that are not in the backup stay')
  expect([await restore(), await restore('--replace', '--prefix', 'user:')]).toEqual(['', ''])
  await loseEverything()
  expect(await restore('--replace')).toBe('')
})

test('export --db with a prefix takes the companion keys along, and import --db puts them into another database', async () => {
  const keyvIn = (number: number) =>
    Object.assign(new QuorateKeyv(cache.database(number)), { namespace: 'users' })
  await keyvIn(2).setMany(['users:1', 'apart'].map((key) => ({ key, value: ada })))
  await cache.database(2).setMany([
    ['ended/a:1', 2],
    ['ended/b:1', 2],
  ])
  const prefixes = ['--prefix', 'keyv:users:', '--prefix', 'a:']
  expect(await typed('export', file('moved.jsonl'), '--db', '2', ...prefixes)).toMatchObject({ entries: 4 })
  await typed('import', file('moved.jsonl'), '--db', '3')
  expect(await keyvIn(3).getMany(['users:1', 'apart'])).toEqual([ada, ada])
  expect(await cache.database(3).get('ended/a:1')).toBe(2)
})
