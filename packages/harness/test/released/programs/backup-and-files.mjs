// A script that makes a backup and exports, and brings them back: the flags, the answers and the formats.
import assert from 'node:assert/strict'
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { Redis } from 'ioredis'
import { connect } from 'quorate'
import { address } from '../support/ports.mjs'
import { answerOf } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const cache = await connect({ timeout: '1m' })
const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const at = (name) => path.join(directory, name)
const prefix = 'released:files:'
const prices = cache.keyspace(prefix)
const numbers = (names) => Object.fromEntries(names.split(' ').map((name) => [name, 'number']))
await prices.set('tea', 4.5, { ttl: 3_600_000 })
await prices.set('milk', 'sold out')
await prices.set('secret', 1)
const selection = ['--prefix', prefix, '--except', `${prefix}secret`, '--rate', '0']

writeFileSync(at('quorate.bak'), 'an older one')
const [backup, lines] = await Promise.all([
  answerOf(['backup', at('quorate.bak'), ...selection, '--force']),
  answerOf(['export', at('prices.jsonl'), ...selection, '--force']),
  answerOf([
    'export',
    at('prices'),
    ...selection,
    '--format',
    'csv',
    '--delimiter',
    ';',
    '--decimal',
    'comma',
  ]),
])
expectShape(backup, { file: 'string', entries: 2, ...numbers('leftOut bytes seconds abandoned') })
expectShape(lines, { file: 'string', entries: 2, leftOut: 1, refusals: 'object' })
expectShape(lines, numbers('seconds bytes locks refused'))
assert.ok(readFileSync(at('quorate.bak'), 'latin1').startsWith('quorate backup\n'))
const exported = readFileSync(at('prices.jsonl'), 'utf8').trim().split('\n').map(JSON.parse)
expectShape(
  exported.find(({ key }) => key === `${prefix}tea`),
  { value: 4.5, ...numbers('version expiresAt') },
)
assert.match(readFileSync(at('prices'), 'utf8'), /^"released:files:tea";4,5;number;/m)

// A restore keeps what is there, unless it is told to replace it.
await prices.del('tea')
await prices.set('milk', 'newer')
const [checked, restored] = await Promise.all([
  answerOf(['restore', '--check', at('quorate.bak')]),
  answerOf(['restore', at('quorate.bak'), ...selection]),
])
expectShape(checked, { entries: 2, wanted: 2, whole: true, bytes: 'number' })
expectShape(checked, { cluster: 'string', createdAt: 'string', quorate: 'string' })
expectShape(restored, {
  entries: 2,
  written: 1,
  present: 1,
  expired: 0,
  seconds: 'number',
  refused: 'object',
})
expectShape(restored.leftOut, numbers('keys loads locks sessions'))
assert.deepEqual([await prices.get('tea'), await prices.get('milk')], [4.5, 'newer'])
assert.ok((await prices.getEntry('tea')).ttl <= 3_600_000)
const piped = (input, ...args) =>
  execFileSync('quorate', [...args, '--timeout', '60s'], { input, stdio: 'pipe' })
piped(readFileSync(at('quorate.bak')), 'restore', '-', '--replace')
assert.equal(await prices.get('milk'), 'sold out')

// Files that people write.
writeFileSync(
  at('own.jsonl'),
  `{"key":"${prefix}photo","value":{"base64":"/9j/4A=="},"ttl":"12h"}
{"key":"${prefix}config","value":{"on":true},"codec":"json","ttlSeconds":600}
{"key":"${prefix}milk","value":"kept out","ttlMs":600000}
{"key":"${prefix}past","value":1,"expiresAt":"2020-01-01T00:00:00Z"}
{"value":"a line without a key"}
`,
)
writeFileSync(at('own.csv'), Buffer.from(`Name|Note|Price\r\n${prefix}tea|für Ada|1.10 \u00A3\r\n`, 'latin1'))
const layout = ['--columns', 'key,-,value', '--skip-lines', '1', '--delimiter', '|', '--decimal', 'point']
const reading = ['--type', 'text', '--encoding', 'windows-1252', '--codec', 'msgpack']
const writing = ['--replace', '--ttl', '10m', '--no-evict']
const [imported, dry] = await Promise.all([
  answerOf(['import', at('own.jsonl'), ...selection], 1),
  answerOf(['import', at('prices'), '--format', 'csv', '--decimal', 'comma', '--check']),
  answerOf(['import', at('own.csv'), ...layout, ...reading, ...writing]),
])
expectShape(imported, { lines: 5, written: 2, present: 1, expired: 1, refused: 1 })
expectShape(imported, numbers('locks seconds superseded leftOut unknown notTried evicted'))
expectShape(imported.refusals, [{ line: 5, key: null, reason: 'string', outcome: 'not-done' }])
assert.equal(dry.written, 2)
assert.deepEqual(await prices.get('photo'), new Uint8Array([255, 216, 255, 224]))
assert.deepEqual(await cache.keyspace(prefix, { codec: 'json' }).get('config'), { on: true })
const tea = await prices.getEntry('tea')
assert.ok(tea.value === '1.10 £' && tea.ttl <= 600_000)

// A value from standard input, and deletions of several keys.
piped('from a pipe\n', 'set', `${prefix}piped`, '-')
assert.equal(await prices.get('piped'), 'from a pipe')
expectShape(await answerOf(['del', `${prefix}tea`, `${prefix}milk`, `${prefix}none`]), {
  deleted: true,
  count: 2,
})
expectShape(await answerOf(['del', '--prefix', prefix, '--yes']), { deleted: true, count: 4 })

// A backup holds a collection, and an export counts it and fails. Files with tabs come in three dialects.
const redis = new Redis(`redis://${address('redis')}/3`)
const members = Array.from({ length: 300 }, (_, index) => `${index}`.padStart(30, '.'))
await redis.rpush('ops:list', members)
await cache.set('ops:user', { name: 'Ada' })
writeFileSync(at('copy.csv'), 'key\tvalue\texpiresAt\nimported:copy\tone\\ttwo\t2099-01-31 12:00:00\n')
writeFileSync(at('plain.csv'), 'key\tvalue\nimported:plain\t"5" disk\n')
writeFileSync(at('quoted.csv'), 'key\tvalue\nimported:quoted\t"one\ttwo"\n')
const [counted] = await Promise.all([
  answerOf(['export', at('entries.jsonl'), '--prefix', 'ops:'], 1),
  answerOf(['backup', at('list.bak'), '--prefix', 'ops:list']),
  answerOf(['import', at('copy.csv'), '--backslash-escapes', '--time-zone', 'UTC']),
  answerOf(['import', at('plain.csv'), '--no-quotes']),
  answerOf(['import', at('quoted.csv'), '--quotes']),
])
expectShape(counted, { entries: 1, collections: 1 })
assert.deepEqual(await Promise.all(['copy', 'plain', 'quoted'].map((key) => cache.get(`imported:${key}`))), [
  'one\ttwo',
  '"5" disk',
  'one\ttwo',
])
await redis.flushdb()
await answerOf(['restore', at('list.bak')])
assert.deepEqual(await redis.lrange('ops:list', 0, -1), members)

rmSync(directory, { recursive: true })
redis.disconnect()
await cache.close()
