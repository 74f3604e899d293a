// The backup and the exports that the release wrote into this folder come back as they were.
import assert from 'node:assert/strict'
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { quorateDriver } from 'quorate/unstorage'
import { createStorage } from 'unstorage'
import { answerOf } from '../../support/quorate.mjs'
import { adapters, cells, entries, expired, lock, redis } from './contents.mjs'
import { address } from '../../support/ports.mjs'

const open = (codec) => connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000, codec })
const clients = { msgpack: await open('msgpack'), json: await open('json'), raw: await open('raw') }
const cache = clients.msgpack
const database = new Redis(`redis://${address('redisCluster')}/${redis.database}`)
const storage = createStorage({ driver: quorateDriver(cache) })
const file = (name) => path.join(import.meta.dirname, name)
const lines = readFileSync(file('entries.jsonl'), 'utf8').trim().split('\n').map(JSON.parse)
const deadlineOf = (key) => lines.find((line) => line.key === key).expiresAt

/** Reads the entries, and deletes them for the next file. */
async function takeEntries(wanted) {
  for (const { key, value, codec = 'msgpack', ttl } of wanted) {
    const entry = await clients[codec].getEntry(key)
    const deadline = ttl === undefined ? Infinity : Math.min(deadlineOf(key), Date.now() + ttl)
    if (deadline < Date.now()) continue
    assert.deepEqual(entry?.value, value, String(key))
    if (ttl === undefined) assert.equal(entry.expiresAt, undefined, String(key))
    else assert.ok(Math.abs(entry.expiresAt - deadline) < 600_000, `${key} keeps its deadline`)
    await cache.del(key)
  }
}

for (const command of [
  ['restore', file('quorate.bak')],
  ['import', file('entries.jsonl')],
]) {
  await answerOf(command)
  await takeEntries(entries)
  assert.equal(await cache.get(expired), deadlineOf(expired) < Date.now() ? undefined : 1)
  assert.equal(await cache.get(lock), undefined)
  assert.equal(await database.getdel(redis.key), redis.value)
  assert.deepEqual(await storage.getItem(adapters.unstorage.key), adapters.unstorage.value)
  await storage.removeItem(adapters.unstorage.key)
}
await answerOf(['import', file('cells.csv')])
await takeEntries(cells)

database.disconnect()
await Promise.all(Object.values(clients).map((client) => client.close()))
