// The backup and the exports that the release wrote into this folder come back as they were.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf } from '../../support/quorate.mjs'
import { expectShape } from '../../support/shape.mjs'
import { address } from '../../support/ports.mjs'
import { checkCollections, checkDeadlines, checkQueue, checkValues } from '../data/features.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redisCluster')}`)
const plain = new Redis(`redis://${address('redis')}`)
const file = (name) => path.join(import.meta.dirname, name)
const lines = readFileSync(file('entries.jsonl'), 'utf8').trim().split('\n').map(JSON.parse)
const lineOf = (key) => lines.find((line) => line.key === key)
/** A window of ten years may count a call for 114 days longer than the list lives. */
const hasExpired = Date.now() > lineOf('kept:limit').expiresAt - 200 * 86_400_000

async function checkCells() {
  assert.deepEqual([await cache.get('kept:pinned'), await cache.get('kept:number')], ['stays', 1.5])
  const pinned = []
  for await (const { key, evict } of cache.scan('kept:pinned')) pinned.push([key, evict])
  assert.deepEqual(pinned, [['kept:pinned', false]])
}

/** In another cluster a tagged entry is a miss, although it is stored. */
async function checkTagged() {
  assert.equal(await cache.get('kept:soft'), undefined)
  const folder = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
  await answerOf(['export', path.join(folder, 'soft.jsonl'), '--prefix', 'kept:soft'])
  const [stored] = readFileSync(path.join(folder, 'soft.jsonl'), 'utf8').split('\n', 1).map(JSON.parse)
  rmSync(folder, { recursive: true })
  assert.equal(stored.value.base64, lineOf('kept:soft').value.base64)
}

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const packed = path.join(directory, 'quorate.bak.gz')
writeFileSync(packed, gzipSync(readFileSync(file('quorate.bak'))))
expectShape(await answerOf(['restore', packed, '--rate', '0']), {
  cleared: 0,
  unrestorable: { incomplete: 0, occupied: 0, tooLarge: 0 },
})
rmSync(directory, { recursive: true })
for (const check of [checkValues, checkCells, checkTagged, checkCollections, checkQueue])
  await check('kept', { cache, redis, plain })
if (!hasExpired) await checkDeadlines('kept', { cache, redis })

await cache.delMany(lines.map(({ key }) => key))
await answerOf(['import', file('entries.jsonl')])
for (const check of [checkValues, checkCells, checkTagged]) await check('kept', { cache })
if (!hasExpired)
  assert.deepEqual(await cache.get('kept:limit'), { quorateLimit: [[lineOf('kept:limit').expiresAt, 3]] })

await cache.delMany(['kept:pinned', 'kept:number'])
await answerOf(['import', file('cells.csv')])
await checkCells()

redis.disconnect()
plain.disconnect()
await cache.close()
