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

/** A tagged entry of another cluster would be a miss, so it is left out and counted. */
async function checkTagged(count) {
  assert.ok(count > 0)
  assert.equal(await cache.get('kept:soft'), undefined)
  assert.equal((await cache.set('kept:soft', 1, { ifAbsent: true })).applied, true)
}

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const packed = path.join(directory, 'quorate.bak.gz')
writeFileSync(packed, gzipSync(readFileSync(file('quorate.bak'))))
const restored = await answerOf(['restore', packed, '--rate', '0'])
expectShape(restored, {
  cleared: 0,
  unrestorable: { incomplete: 0, occupied: 0, tooLarge: 0 },
})
rmSync(directory, { recursive: true })
for (const check of [checkValues, checkCells, checkCollections, checkQueue])
  await check('kept', { cache, redis, plain })
await checkTagged(restored.leftOut.tagged)
if (!hasExpired) await checkDeadlines('kept', { cache, redis })

await cache.delMany(lines.map(({ key }) => key))
const imported = await answerOf(['import', file('entries.jsonl')])
for (const check of [checkValues, checkCells]) await check('kept', { cache })
await checkTagged(imported.tagged)
if (!hasExpired)
  assert.deepEqual(await cache.get('kept:limit'), { quorateLimit: [[lineOf('kept:limit').expiresAt, 3]] })

await cache.delMany(['kept:pinned', 'kept:number'])
await answerOf(['import', file('cells.csv')])
await checkCells()

redis.disconnect()
plain.disconnect()
await cache.close()
