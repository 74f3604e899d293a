// Makes the backup and the export beside it: `node make.mjs` where the packages of the release, `ioredis` and `bullmq` are found, with the
// release's `quorate` in PATH, and an empty `quorate dev` in QUORATE_ENDPOINTS.
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { answerOf } from '../../support/quorate.mjs'
import { address } from '../../support/ports.mjs'
import { writeAll } from '../data/features.mjs'

const cache = await connect(process.env.QUORATE_ENDPOINTS, { timeout: 60_000 })
const redis = new Redis(`redis://${address('redis')}`)
await writeAll('kept', { cache, redis })
await cache.set('kept:pinned', 'stays', { evict: false })
await cache.set('kept:number', 1.5)

const file = (name) => path.join(import.meta.dirname, name)
await answerOf(['backup', file('quorate.bak')])
await answerOf(['export', file('entries.jsonl'), '--prefix', 'kept:'])
await answerOf(['export', file('cells.csv'), '--prefix', 'kept:pinned', '--prefix', 'kept:number'])
redis.disconnect()
await cache.close()
