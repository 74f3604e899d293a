// The operator's commands on a real node that holds collections. Pages are opaque to these commands, so most tests make them up. The table
// of features (packages/harness/test/features) reads real collections back.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type Cache, connect } from '@quorate/client'
import { createNode, type QuorateNode } from '@quorate/node'
import {
  COLLECTION_HEADER_BYTES,
  type CopiedEntry,
  decodeOwnerRecord,
  encodeOwnerRecord,
  IN_ALL_STORES,
  isCollectionKey,
  isOwnerKey,
  ownerKey,
  pageKey,
  pagePrefix,
  QuorateError,
  slotOf,
  startsWith,
  VACANT,
  writeCollectionHeader,
} from '@quorate/protocol'
import { afterAll, afterEach, beforeAll, expect, onTestFinished, test } from 'vitest'
import { MemoryHost } from '../../../redis-commands/test/memory-host.ts'
import { anyCodec } from '../../../inspection/src/entries/any-codec.ts'
import { BackupReader } from '../../src/backup/backup-reader.ts'
import { BackupWriter } from '../../src/backup/backup-writer.ts'
import { CollectionWriter } from '../../src/backup/collection-writer.ts'
import { addToTotals, EMPTY_TOTALS } from '../../src/backup/format.ts'
import { headerOf, withPagesOf } from '../../src/backup/saved-collections.ts'
import { emptySlotBitmap } from '../../src/backup/slot-bitmap.ts'
import { connectFromHere } from '../../src/connection/container-client.ts'
import type { CliContext } from '../../src/context.ts'
import { run } from '../../src/run.ts'

const MIB = 1_048_576
const DB16 = '\0db16\0{16}'
/** More pages than two transactions of a restore take. */
const MANY = 300
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-collections-'))
const file = path.join(directory, 'quorate.bak')
let node: QuorateNode
let cache: Cache
/** Runs before each transaction of a command. */
let beforeTransaction: () => unknown = () => null

async function startNode(name: string): Promise<QuorateNode> {
  const started = createNode({
    name,
    dataDirectory: path.join(directory, name),
    shards: 1,
    maxBytes: 16 * MIB,
  })
  await started.start()
  return started
}

async function typedAt(
  at: QuorateNode,
  ...args: string[]
): Promise<{ code: number; out: string; err: string }> {
  let [out, err] = ['', '']
  const code = await run([...args, '--endpoints', at.status().clientAddress, '--timeout', '30s'], {
    ...({} as CliContext),
    out: (text) => (out += text),
    err: (text) => (err += text),
    drainOutput: async () => true,
    signal: new AbortController().signal,
    screen: { inIsTerminal: false, outIsTerminal: false, errIsTerminal: false, columns: 80, rows: 24 },
    connect: async (addresses, options) => {
      const client = await connectFromHere({}, addresses, { codec: anyCodec, ...options })
      const transact = client.transact.bind(client)
      client.transact = async (changes, call) => {
        await beforeTransaction()
        return transact(changes, call)
      }
      return client
    },
  })
  return { code, out, err }
}

const typed = (...args: string[]) => typedAt(node, ...args)

function saved(key: Uint8Array, value: Uint8Array, pinned: boolean): CopiedEntry {
  return { key, value: Buffer.concat([Buffer.of(0), value]), pinned, version: 1, expiresAt: 0 }
}

const pageTexts = (name: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${name} ${at}`)

/** Returns the head, the owner record and the pages. */
function collection(
  name: string,
  idByte: number,
  count: number,
  pageLength = 0,
): [CopiedEntry, ...CopiedEntry[]] {
  const [key, id, pinned] = [Buffer.from(name), Buffer.alloc(8, idByte), name.startsWith(DB16)]
  const pages = pageTexts(name, count).map((text, at) =>
    saved(pageKey(slotOf(key), id, at), Buffer.from(text.padEnd(pageLength)), pinned),
  )
  const head = Buffer.alloc(COLLECTION_HEADER_BYTES)
  writeCollectionHeader(head, {
    type: 'list',
    id,
    length: count,
    pageBytes: addToTotals(EMPTY_TOTALS, pages).bytes,
  })
  const owner = saved(
    ownerKey(slotOf(key), id),
    encodeOwnerRecord({ key, isDead: false, keepUntil: 0 }),
    pinned,
  )
  return [saved(key, head, pinned), ...(count === 0 ? [] : [owner, ...pages])]
}

function save(entries: readonly CopiedEntry[]): void {
  const sorted = entries.toSorted(
    (one, other) => slotOf(one.key) - slotOf(other.key) || Buffer.compare(one.key, other.key),
  )
  const writer = new BackupWriter()
  const part = { shard: 1, index: 1, clock: 1, lastVersion: 1, slots: emptySlotBitmap().fill(0xff) }
  const records = [
    writer.begin({ format: 1, cluster: '', createdAt: '', quorate: '' }),
    writer.part(part),
    writer.entries(collection(`${DB16}abandoned`, 99, 1)),
    writer.abandonPart('the leader died'),
    writer.part(part),
    writer.entries(sorted),
    writer.endPart(),
    writer.end(),
  ]
  writeFileSync(file, Buffer.concat(records))
}

async function restore(entries: readonly CopiedEntry[], ...flags: string[]): Promise<object> {
  save(entries)
  const { code, out, err } = await typed('restore', file, '--rate', '0', '-o', 'json', ...flags)
  return { code, err, ...(JSON.parse(out || '{}') as object) }
}

async function backUp(...flags: string[]): Promise<CopiedEntry[]> {
  expect(await typed('backup', file, '--force', '--rate', '0', ...flags)).toMatchObject({ code: 0 })
  return new BackupReader()
    .push(readFileSync(file))
    .flatMap((item) => (item.type === 'entries' ? item.entries : []))
}

/** Returns the texts of each head's pages, by the head's key. */
function contentOf(entries: readonly CopiedEntry[]): Record<string, string[]> {
  const content: Record<string, string[]> = {}
  for (const entry of entries) {
    const header = headerOf(entry)
    if (header === null) continue
    const pages = entries.filter(({ key }) => startsWith(key, pagePrefix(slotOf(entry.key), header.id)))
    content[String(entry.key)] = pages.map(({ value }) => String(value.subarray(1)))
  }
  return content
}

const shard = () => node.status().shards.find(({ group }) => group === 1)
const untilRows = (count: number) =>
  expect.poll(() => shard()?.keys, { timeout: 20_000, interval: 10 }).toBe(count)

/** Runs `event` when a restore has written its first pages, before the second ones. */
function betweenPages(event: () => unknown): void {
  let count = 0
  beforeTransaction = () => ((count += 1) === 3 ? event() : null)
}

beforeAll(async () => {
  node = await startNode('new')
  cache = await connect(node.status().clientAddress, { timeout: 30_000, codec: 'raw' })
})
// Every test ends with the check that no page has leaked.
afterEach(async () => {
  beforeTransaction = () => null
  for await (const { key } of cache.scan('', IN_ALL_STORES)) await cache.del(key)
  await untilRows(0)
})
afterAll(async () => {
  await cache.close()
  await node.stop()
  rmSync(directory, { recursive: true, force: true })
})

test('a restore writes complete collections under new ids, and writes no garbage pages', async () => {
  const sizes = Object.entries({
    '{a}none': 0,
    '{a}many': MANY,
    '{a}few': 2,
    exact: 128,
    [`${DB16}many`]: MANY,
    [`${DB16}few`]: 1,
  })
  const entries = sizes.flatMap(([name, count], at) => collection(name, 2 * at, count))
  const [, ...garbage] = collection('{a}few', 3, 5)
  expect(await restore([...entries, ...garbage])).toMatchObject({ code: 0, written: sizes.length })
  expect(shard()?.keys).toBe(entries.length)
  const found = await backUp()
  expect(contentOf(found)).toEqual(
    Object.fromEntries(sizes.map(([name, count]) => [name, pageTexts(name, count)])),
  )
  expect(found.filter(({ pinned }) => pinned)).toHaveLength(MANY + 1 + 4)
  const savedKeys = new Set(entries.map(({ key }) => key.join()))
  expect(found.filter(({ key }) => isCollectionKey(key) && savedKeys.has(key.join()))).toEqual([])
})

test('backup, restore and restore --check count a collection as one entry', async () => {
  const entries = [...collection('many', 1, MANY), ...collection('few', 2, 2), ...collection('none', 3, 0)]
  expect(await restore(entries, '--check')).toMatchObject({ entries: 3, wanted: 3 })
  expect(await restore(entries)).toMatchObject({ entries: 3, written: 3 })
  const { out } = await typed('backup', file, '--force', '--rate', '0', '--except', 'few', '-o', 'json')
  expect(JSON.parse(out)).toMatchObject({ entries: 2, leftOut: 1 })
  expect((await typed('restore', '--check', file)).out).toMatch(/^whole: 2 entries, .* takes 2\n$/)
})

test('--prefix selects pages by the key of their collection, and only a file with collections has format 2', async () => {
  const [one, two] = [collection(`${DB16}one`, 1, 3), collection(`${DB16}two`, 2, 4)]
  await restore([...one, ...two, ...collection('three', 3, 1)], '--except', 'three')
  await cache.set('plain', 1)
  const found = await backUp('--prefix', 't')
  expect([found.length, contentOf(found)]).toEqual([
    two.length,
    { [`${DB16}two`]: pageTexts(`${DB16}two`, 4) },
  ])
  expect(readFileSync(file, 'latin1')).toContain('{"format":2}')
  expect(await backUp('--prefix', 'plain')).toHaveLength(1)
  expect(readFileSync(file, 'latin1')).not.toContain('{"format":2}')
})

test.each([2, MANY])(
  'a restored collection of %i pages replaces a placeholder, but an existing key only with --replace',
  async (count) => {
    await cache.set('key', VACANT)
    expect(await restore(collection('key', 1, count + 1))).toMatchObject({ code: 0, written: 1 })
    expect(await restore(collection('key', 1, count))).toMatchObject({ code: 0, present: 1, written: 0 })
    expect(shard()?.keys).toBe(count + 3)
    await restore(collection('key', 1, count), '--replace')
    await untilRows(count + 2)
  },
)

test('a backup lacks the pages of a flushed collection, even if its key or its id is in use again', () => {
  const [, ...flushed] = collection(`${DB16}cart`, 1, 3)
  const [imitation] = collection(`${DB16}imitation`, 1, 3)
  const [head, ...pages] = collection(`${DB16}cart`, 2, 3)
  const inKeyOrder = (entries: CopiedEntry[]) =>
    entries.toSorted((one, other) => Buffer.compare(one.key, other.key))
  const copied = inKeyOrder([head, imitation, ...flushed, ...pages])
  expect(copied.filter(withPagesOf(() => null))).toEqual(inKeyOrder([head, imitation, ...pages]))
})

test('a restore keeps the deadline of a collection, and skips an expired collection', async () => {
  const expiring = (name: string, expiresAt: number): CopiedEntry[] => {
    const [head, ...rows] = collection(name, 1, MANY)
    return [{ ...head, expiresAt }, ...rows]
  }
  expect(
    await restore([...expiring('past', 5), ...expiring('future', Date.now() + 3_600_000)]),
  ).toMatchObject({ written: 1, expired: 1 })
  expect((await cache.getEntry('future'))?.ttl).toBeGreaterThan(3_000_000)
})

test('a collection that is still being restored is hidden from clients, and the garbage collector spares it', async () => {
  await restore(collection('other', 1, 1))
  betweenPages(async () => {
    expect(await cache.get('key')).toBeUndefined()
    // The collector takes its candidates in order, so it has examined the new owner record once it has freed this collection.
    await cache.del('other')
    await expect.poll(() => shard()?.keys, { timeout: 20_000 }).toBeLessThanOrEqual(128 + 1)
  })
  expect(await restore(collection('key', 1, MANY))).toMatchObject({ code: 0, written: 1 })
})

test('a key that a client writes during the restore is kept', async () => {
  betweenPages(() => cache.set('key', 7))
  expect(await restore(collection('key', 1, MANY))).toMatchObject({ code: 0, present: 1 })
  expect(await cache.get('key')).toBe(7)
})

test('an interrupted restore frees its pages without waiting for the grace period', async () => {
  betweenPages(() => Promise.reject(new QuorateError('ABORTED', 'not-done', 'Ctrl-C')))
  expect(await restore(collection('key', 1, MANY))).toMatchObject({
    err: expect.stringContaining('ABORTED') as string,
  })
  await untilRows(0)
})

test('the pages of a stalled restore are collected, and the restore can then add neither pages nor the head', async () => {
  const [head, , ...pages] = collection('key', 1, 2)
  const call = { timeout: 30_000, signal: new AbortController().signal }
  const writer = new CollectionWriter({ cache, call, replaces: false, clock: Date.now }, head)
  await writer.add(pages)
  await writer.release()
  await untilRows(0)
  await expect(writer.add(pages)).rejects.toThrow('stalled')
  await expect(writer.finish(pages)).rejects.toThrow('stalled')
  expect(shard()?.keys).toBe(0)
})

test('a slow restore renews the grace period of its pages', async () => {
  const [head, , ...pages] = collection('key', 1, 2)
  const call = { timeout: 30_000, signal: new AbortController().signal }
  let now = Date.now()
  const writer = new CollectionWriter({ cache, call, replaces: false, clock: () => now }, head)
  for (const page of pages) {
    now += 3_600_000
    await writer.add([page])
    const owner = (await backUp()).find(({ key }) => isOwnerKey(key))
    expect(owner && decodeOwnerRecord(owner.value.subarray(1))?.keepUntil).toBeGreaterThan(now)
  }
  expect(await writer.finish([])).toBe('written')
})

test("a restore gives no pages to a value that imitates the head of another key's collection", async () => {
  const [head, ...rows] = collection('{a}secret', 1, 2)
  const entries = [head, ...rows, { ...head, key: Buffer.from('{a}forged') }]
  expect(await restore(entries)).toMatchObject({ code: 1, written: 1, unrestorable: { incomplete: 1 } })
  expect(Object.keys(contentOf(await backUp()))).toEqual(['{a}secret'])
})

test('a job queue is restored only if its database holds none of the selected keys', async () => {
  await cache.set(`${DB16}mail:id`, 1, { evict: false })
  const entries = [
    ...collection(`${DB16}mail:wait`, 1, 2),
    ...collection(`${DB16}sms:1`, 2, 0),
    ...collection('cached', 3, 0),
  ]
  expect(await restore(entries, '--replace')).toMatchObject({
    code: 1,
    written: 1,
    unrestorable: { occupied: 2 },
  })
  expect(await restore(entries, '--prefix', 'sms:')).toMatchObject({ code: 0, written: 1 })
})

test('a restore refuses a database or collection that cannot fit, before it writes anything', async () => {
  expect(await restore(collection(`${DB16}key`, 1, 9, MIB))).toMatchObject({
    code: 1,
    err: expect.stringContaining('database 0 has 9.0 MiB') as string,
  })
  expect(await restore(collection('key', 1, 9, MIB))).toMatchObject({
    code: 1,
    unrestorable: { tooLarge: 1 },
  })
  expect(shard()?.keys).toBe(0)
})

test('a nearly full database is reported, and the size limit cannot be lowered below the size that it needs', async () => {
  expect(await restore(collection(`${DB16}key`, 1, 7, MIB))).toMatchObject({ code: 0 })
  expect(node.measures().databases).toEqual([{ database: 16, bytes: shard()?.bytes, bytesMax: 8 * MIB }])
  expect((await typed('doctor')).out).toContain('advice: Redis database 0 uses 7.0 MiB of its 8.0 MiB')
  await expect(cache.admin.plan({ maxBytes: 13 * MIB })).rejects.toThrow('each database of the --redis port')
  expect((await cache.admin.plan({ maxBytes: 15 * MIB })).forecast?.bytes).toBe(0)
  await expect
    .poll(async () => (await node.hotKeys(50)).largestKeys[0]?.bytes, { timeout: 20_000 })
    .toBeGreaterThan(7 * MIB)
})

test('clients can neither read nor change pages and owner records', async () => {
  await restore(collection('{a}key', 1, 1))
  const keys = (await backUp()).map(({ key }) => key).filter((key) => isCollectionKey(key))
  expect(keys).toHaveLength(2)
  for (const key of keys) {
    const attempts = [
      () => cache.get(key),
      () => cache.set(key, 1),
      () => cache.del(key),
      () => cache.touch(key, 1),
      () =>
        cache.transact([
          { op: 'del', key: '\0a{a}' },
          { op: 'del', key },
        ]),
      () =>
        cache.transact([
          { op: 'check', key: ownerKey(slotOf(key), Buffer.alloc(8)), ifAbsent: true },
          { op: 'del', key },
        ]),
    ]
    for (const attempt of attempts) await expect(attempt()).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
  }
})

test('get, export and import fail on a collection, and scan and watch describe it', async () => {
  await restore(collection('key', 1, 2))
  expect(await typed('get', 'key')).toMatchObject({
    code: 1,
    err: expect.stringContaining('holds a Redis list') as string,
  })
  for (const command of [['scan'], ['watch', '--current', '--limit', '1']])
    expect((await typed(...command, '-o', 'jsonl')).out).toContain(
      '"value":{"quorateCollection":"list","length":2}',
    )
  const lines = path.join(directory, 'entries.jsonl')
  expect(await typed('export', lines)).toMatchObject({
    code: 1,
    out: expect.stringMatching(/0 +written.*\n *1 +left out: a Redis collection/) as string,
    err: expect.stringMatching(/lacks 1 Redis collection\n.*quorate backup.*--except/) as string,
  })
  expect(await typed('export', lines, '--force', '--except', 'key')).toMatchObject({ code: 0, err: '' })
  writeFileSync(lines, (await typed('scan', '-o', 'jsonl')).out)
  expect((await typed('import', lines, '--replace')).err).toContain('only describes a Redis collection')
  const base64 = Buffer.from((await cache.get<Uint8Array>('key')) ?? []).toString('base64')
  writeFileSync(lines, `${JSON.stringify({ key: 'copy', value: { base64 }, codec: 'raw' })}\n`)
  expect(await typed('import', lines)).toMatchObject({
    code: 1,
    err: expect.stringContaining('part of a Redis collection') as string,
  })
})

test('a database near its quota is restored whole or not at all, with its owner records counted', async () => {
  const jobs = Array.from({ length: 100 }, (_, at) => collection(`${DB16}job${at}`, at, 1, 80_000)).flat()
  const cached = Array.from({ length: 100 }, (_, at) =>
    saved(Buffer.from(`{16}${at}`), Buffer.alloc(2_000), false),
  )
  const withRoom = (bytes: number): CopiedEntry[] => {
    const filler = (length: number) => saved(Buffer.from(`${DB16}filler`), Buffer.alloc(length), true)
    const taken = addToTotals(EMPTY_TOTALS, [...jobs, filler(0)]).bytes
    return [...jobs, ...cached, filler(8 * MIB - taken - bytes)]
  }
  expect(await restore(withRoom(-1))).toMatchObject({
    code: 1,
    err: expect.stringContaining('nothing was restored'),
  })
  expect(shard()?.keys).toBe(0)
  expect(await restore(withRoom(2_048))).toMatchObject({ code: 0, written: 201 })
})

test.each([
  { form: 'value', write: ['SET', '{a}'], read: ['GET', '{a}'] },
  { form: 'member', write: ['HSET', '{a}', 'field'], read: ['HGET', '{a}', 'field'] },
])('a large $form is readable after a restore and a backup', async ({ form, write, read }) => {
  const [before, after, text] = [
    new MemoryHost().enlarge(),
    new MemoryHost().enlarge(),
    ''.padEnd(3 * MIB - 100, 'abcdefg'),
  ]
  before.send(...write, text)
  save([...before.entries].map(([name, { value }]) => saved(Buffer.from(name, 'latin1'), value.bytes, false)))
  const target = await startNode(`large-${form}`)
  onTestFinished(() => target.stop())
  const restored = await typedAt(target, 'restore', file, '--rate', '0', '-o', 'json')
  expect(JSON.parse(restored.out)).toMatchObject({ written: 1 })
  expect(await typedAt(target, 'backup', file, '--force', '--rate', '0')).toMatchObject({ code: 0 })
  for (const item of new BackupReader().push(readFileSync(file)))
    for (const { key, value, ...entry } of item.type === 'entries' ? item.entries : [])
      after.entries.set(Buffer.from(key).toString('latin1'), {
        ...entry,
        value: { type: 'bytes', bytes: value.subarray(1) },
      })
  expect(after.send(...read) === text).toBe(true)
})

test.each([
  { form: 'in its head', consumer: 'me' },
  { form: 'in pages', consumer: 'x'.repeat(3_000) },
])('a restore of a stream with a consumer group $form writes the stream', async ({ consumer }) => {
  const before = new MemoryHost()
  before.send('XGROUP', 'CREATE', '{a}', 'g', '0', 'MKSTREAM')
  before.send('XGROUP', 'CREATECONSUMER', '{a}', 'g', consumer)
  const rows = [...before.entries].map(([name, { value }]) =>
    saved(Buffer.from(name, 'latin1'), value.bytes, false),
  )
  save(rows)
  const target = await startNode(`groups-${consumer.length}`)
  onTestFinished(() => target.stop())
  const restored = await typedAt(target, 'restore', file, '--rate', '0', '-o', 'json')
  expect(JSON.parse(restored.out)).toMatchObject({ written: 1 })
})

test('collections and values with keys of 16 KiB come back from a restore and a backup', async () => {
  const names = ['{a}'.padEnd(16_384, 'k'), '{a}'.padEnd(16_383, 'k') + 'l', DB16 + 'k'.repeat(16_384)]
  const plain = saved(Buffer.from('plain'.padEnd(16_384, 'k')), Buffer.from('value'), false)
  const entries = [plain, ...names.flatMap((name, at) => collection(name, at, 2))]
  expect(await restore(entries)).toMatchObject({ code: 0, written: 4 })
  const after = await backUp()
  expect(contentOf(after)).toEqual(contentOf(entries))
  expect(after.filter(({ key }) => String(key) === String(plain.key))).toHaveLength(1)
  // The longest prefix leaves no room for the prefixes of its companion keys.
  const exported = path.join(directory, 'long.jsonl')
  expect(await typed('export', exported, '--prefix', String(plain.key))).toMatchObject({ code: 0 })
  expect(readFileSync(exported, 'utf8')).toContain(`"${String(plain.key)}"`)
})
