// The backup and the export that the release wrote into this folder come back as they were.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf } from '../../support/quorate.mjs'
import { expectShape } from '../../support/shape.mjs'
import { address } from '../../support/ports.mjs'
import { checkBitmaps, checkCounters, checkLongKeys, checks } from '../../c4ab187b/data/features.mjs'
import { checkDocuments, checkFilter } from '../data/features.mjs'

const cache = await connect({ timeout: '1m' })
const redis = new Redis(`redis://${address('redisCluster')}`)
const plain = new Redis(`redis://${address('redis')}`)
const file = (name) => path.join(import.meta.dirname, name)

expectShape(await answerOf(['restore', file('quorate.bak.gz'), '--rate', '0']), {
  unrestorable: { incomplete: 0, occupied: 0, tooLarge: 0 },
})
for (const check of [...checks, checkFilter, checkDocuments]) await check('kept', { cache, redis, plain })

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const exported = path.join(directory, 'entries.jsonl')
writeFileSync(exported, gunzipSync(readFileSync(file('entries.jsonl.gz'))))
await cache.keyspace('kept:').clear()
await answerOf(['import', exported, '--rate', '0'])
for (const check of [checkLongKeys, checkBitmaps, checkCounters, checkFilter, checkDocuments])
  await check('kept', { cache, redis })

rmSync(directory, { recursive: true })
redis.disconnect()
plain.disconnect()
await cache.close()
