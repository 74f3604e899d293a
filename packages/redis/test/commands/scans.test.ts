// Commands that list or flush a whole database, on real nodes in virtual time.
import { type KeyRange, type RawClient, slotOf } from '@quorate/protocol'
import { expect, it } from 'vitest'
import { startNodes } from '../support/node-ports.ts'

const namesTo = (count: number, prefix = 'key:'): string[] =>
  Array.from({ length: count }, (_, at) => prefix + at)

async function startPort(names: readonly string[]) {
  const { cluster, open } = await startNodes(['n1'], 3)
  const port = await open()
  for (let at = 0; at < names.length; at += 1_000)
    await cluster.wait(port.cache.setMany(names.slice(at, at + 1_000).map((name) => [name, 1])))
  return { cluster, ...port }
}

/** Runs a whole SCAN. Resolves with the sorted keys, the cursors, and how much the shards examined for each call. */
async function scanAll({ cache, ask }: Awaited<ReturnType<typeof startPort>>, options = '') {
  const raw = cache as unknown as RawClient
  const scanKeys = raw.scanKeys.bind(raw)
  const [names, cursors, work]: [string[], string[], number[]] = [[], [], []]
  let examined = 0
  raw.scanKeys = async function* (range: KeyRange) {
    for await (const page of scanKeys(range)) {
      examined += page.examined
      yield page
    }
  }
  do {
    const [, cursor = '', , ...found] = await ask(`SCAN ${cursors.at(-1) ?? 0} ${options}`)
    names.push(...found)
    cursors.push(cursor)
    work.push(examined)
    examined = 0
  } while (cursors.at(-1) !== '0')
  raw.scanKeys = scanKeys
  return { names: names.toSorted(), cursors, work }
}

it('one SCAN examines a bounded part of the database, even if no key matches', async () => {
  const names = namesTo(3_500)
  const port = await startPort(names)
  for (const options of ['MATCH nothing*', 'TYPE hash']) {
    const { names: found, cursors, work } = await scanAll(port, options)
    expect(found).toEqual([])
    expect(Math.max(...work)).toBeGreaterThan(1_000)
    expect(Math.max(...work)).toBeLessThan(3_000)
    expect(cursors.filter((cursor) => Number(cursor) >= 16_384)).toEqual([])
  }
  expect(await scanAll(port, 'COUNT 10000')).toMatchObject({ names: names.toSorted(), cursors: ['0'] })
})

it('a SCAN stops inside a very large slot even if no key matches, and has slot cursors again after it', async () => {
  const names = [...namesTo(14_000, '{b}'), ...namesTo(20)]
  const port = await startPort(names)
  expect(Math.max(...(await scanAll(port, 'TYPE hash')).work)).toBeLessThan(14_000)
  const { names: found, cursors } = await scanAll(port)
  expect(found).toEqual(names.toSorted())
  const afterLarge = Number(cursors[cursors.findLastIndex((cursor) => Number(cursor) >= 16_384) + 1])
  expect(afterLarge).toBeGreaterThan(slotOf(Buffer.from('b')))
})

it('a shard with all keys in memory sends KEYS and SCAN only the keys that match', async () => {
  const port = await startPort(namesTo(300, '{a}'))
  const raw = port.cache as unknown as RawClient
  const scanKeys = raw.scanKeys.bind(raw)
  let sent = 0
  raw.scanKeys = async function* (range: KeyRange) {
    for await (const page of scanKeys(range)) {
      sent += page.keys.length
      yield page
    }
  }
  expect(await port.ask('KEYS *77')).toEqual(['*3', '{a}177', '{a}277', '{a}77'])
  expect((await scanAll(port, 'MATCH {a}?77')).names).toEqual(['{a}177', '{a}277'])
  expect(await port.ask('KEYS {a}7')).toEqual(['*1', '{a}7'])
  expect(sent).toBe(6)
})

it('KEYS and SCAN list a collection by its type, and FLUSHDB deletes placeholders but spares locks and other databases', async () => {
  const port = await startPort(['plain'])
  const { cluster, cache, ask } = port
  await cluster.wait(cache.lock('job'))
  await cluster.wait(cache.set('tagged', 1, { tags: ['tag'] }))
  const fields = namesTo(300).map((field) => `${field} ${'x'.repeat(50)}`)
  await ask(`HSET hash ${fields.join(' ')}`, 'WATCH missing', 'SELECT 1', 'SET other 1', 'SELECT 0')
  expect((await ask('KEYS *')).toSorted()).toEqual(['*3', 'hash', 'plain', 'tagged'])
  expect((await scanAll(port, 'TYPE hash')).names).toEqual(['hash'])
  expect(await ask('FLUSHDB')).toEqual(['+OK'])
  const left: string[] = []
  const list = async (): Promise<void> => {
    const all = { prefix: new Uint8Array(0), slots: [{ first: 0, last: 16_383 }] }
    for await (const { keys } of (cache as unknown as RawClient).scanKeys(all))
      left.push(...keys.map(({ key, kind }) => `${kind} ${Buffer.from(key).toString()}`))
  }
  await cluster.wait(list())
  expect(left.toSorted()).toEqual(['lock job', 'string \0db1\0other'])
})
