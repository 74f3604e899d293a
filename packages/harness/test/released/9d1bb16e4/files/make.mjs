// Makes the backup and the export beside it: `node make.mjs` where the packages of the release and `ioredis` are found, with the release's
// `quorate` in PATH, and an empty `quorate dev` in QUORATE_ENDPOINTS. The backup has format 4.
import { readFileSync, rmSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf } from '../../support/quorate.mjs'
import { address } from '../../support/ports.mjs'
import { writeAll as writeLongKeys } from '../../c4ab187b/data/features.mjs'
import { writeAll as writeDocuments } from '../../8d0eb5393/data/features.mjs'
import { writeAll } from '../data/features.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
const redis = new Redis(`redis://${address('redisCluster')}`)
for (const write of [writeLongKeys, writeDocuments, writeAll]) await write('kept', { cache, redis })
redis.disconnect()
await cache.close()

const file = (name) => path.join(import.meta.dirname, name)
await answerOf(['backup', file('quorate.bak')])
await answerOf(['export', file('entries.jsonl'), '--prefix', 'kept:'])
for (const name of ['quorate.bak', 'entries.jsonl']) {
  writeFileSync(file(`${name}.gz`), gzipSync(readFileSync(file(name)), { level: 9 }))
  rmSync(file(name))
}
