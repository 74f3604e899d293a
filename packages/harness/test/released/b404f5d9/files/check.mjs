// The backup and the export that the release wrote into this folder come back as they were.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf, quorate } from '../../support/quorate.mjs'
import { expectShape } from '../../support/shape.mjs'
import { address } from '../../support/ports.mjs'
import { checkLargeString, checkLargeValue, checks, checkValues } from '../data/features.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redisCluster')}`)
const plain = new Redis(`redis://${address('redis')}`)
const file = (name) => path.join(import.meta.dirname, name)

// The backup is of a cluster with eviction policies, and this cluster has the default settings.
const restored = await quorate([
  'restore',
  file('quorate.bak.gz'),
  '--rate',
  '0',
  '-o',
  'json',
  '--timeout',
  '60s',
])
assert.equal(restored.code, 0, restored.err)
expectShape(restored.json, { unrestorable: { incomplete: 0, occupied: 0, tooLarge: 0 } })
assert.match(restored.out + restored.err, /--eviction-policy 4=volatile-lru/)
for (const check of [checkLargeValue, ...checks]) await check('kept', { cache, redis, plain })

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const exported = path.join(directory, 'entries.jsonl')
writeFileSync(exported, gunzipSync(readFileSync(file('entries.jsonl.gz'))))
assert.equal(await cache.keyspace('kept:').clear(), 4)
await answerOf(['import', exported])
for (const check of [checkLargeValue, checkValues, checkLargeString]) await check('kept', { cache, redis })

rmSync(directory, { recursive: true })
redis.disconnect()
plain.disconnect()
await cache.close()
