// The commands for data: their arguments, their answers and their exit codes.
import assert from 'node:assert/strict'
import { Redis } from 'ioredis'
import { address } from '../support/ports.mjs'
import { answerOf, quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const key = (name) => `released:commands:${name}`

// What one key is told happens in order; keys do not wait for one another.
await Promise.all([strings(), numbers(), absent(), lists(), mistakes(), database()])

async function strings() {
  const { applied, version } = await answerOf(['set', key('user'), 'Ada', '--ttl', '12h'])
  assert.ok(applied && version > 0)
  const got = await answerOf(['get', key('user'), '--consistency', 'lease'])
  expectShape(got, { key: key('user'), value: 'Ada', version, expiresAt: 'number' })
  assert.deepEqual(await answerOf(['set', key('user'), 'Bob', '--if-version', `${version + 1_000}`], 3), {
    applied: false,
    version,
    value: 'Ada',
  })
  assert.deepEqual(await answerOf(['touch', key('user'), '7d']), { found: true })
  assert.deepEqual(await answerOf(['persist', key('user')]), { found: true })
  assert.equal((await answerOf(['set', key('user'), 'Eve', '--if-present', '--no-evict'])).applied, true)
  const shown = await quorate(['get', key('user'), '--timeout', '60s'])
  assert.deepEqual([shown.code, shown.out], [0, 'Eve\n'])
  const failed = await quorate(['incr', key('user'), '-o', 'json', '--timeout', '60s'])
  assert.equal(failed.code, 1)
  expectShape(JSON.parse(failed.err), { code: 'NOT_A_NUMBER', outcome: 'not-done', message: 'string' })
  assert.deepEqual(await answerOf(['del', key('user')]), { deleted: true })
}

async function numbers() {
  await answerOf(['set', key('count'), '5'])
  assert.deepEqual(await answerOf(['incr', key('count'), '-7']), { value: -2 })
  assert.deepEqual(await answerOf(['incr', key('window'), '--ttl', '60s']), { value: 1 })
}

async function absent() {
  const missing = key('nobody')
  const miss = await quorate(['get', missing, '-o', 'json', '--timeout', '60s'])
  assert.deepEqual([miss.code, miss.out], [3, ''])
  assert.deepEqual(await answerOf(['del', missing], 3), { deleted: false })
  assert.deepEqual(await answerOf(['touch', missing, '250ms'], 3), { found: false })
  assert.deepEqual(await answerOf(['persist', missing], 3), { found: false })
  assert.equal((await answerOf(['set', missing, 'me', '--if-absent', '--ttl', '60s'])).applied, true)
}

async function lists() {
  const prefix = key('list:')
  const object = ['{"name":"Ada","born":1815}', '--json']
  const dashed = ['--timeout', '60s', '--', `${prefix}1`, '-1']
  const [, { code }] = await Promise.all([
    answerOf(['set', `${prefix}2`, ...object]),
    quorate(['set', ...dashed]),
  ])
  assert.equal(code, 0)
  const entries = await answerOf(['scan', prefix])
  expectShape(entries, [{ key: 'string', value: 'number|object', version: 'number' }])
  assert.equal(entries.length, 2)
  const environment = { QUORATE_OUTPUT: 'jsonl' }
  const lines = await quorate(['scan', prefix, '--limit', '1'], environment)
  expectShape(JSON.parse(lines.out), { key: 'string', version: 'number' })
  const painted = await quorate(['scan', prefix, '--timeout', '60s'], { QUORATE_COLOR: 'always' })
  assert.ok(painted.out.includes('\u001B['))
  const names = await quorate(['scan', prefix, '-o', 'name', '--color', 'never', '--timeout', '60s'])
  assert.deepEqual(names.out.trim().split('\n').toSorted(), [`${prefix}1`, `${prefix}2`])
  const yaml = await quorate(['get', `${prefix}2`, '--max-age', '30s', '-o', 'yaml', '--timeout', '60s'])
  assert.match(yaml.out, /^value:\n {2}name: Ada\n {2}born: 1815$/m)
}

/** `--db` names a key as a Redis client does. */
async function database() {
  const redis = new Redis(`redis://${address('redis')}/5`)
  await redis.set(key('of-redis'), 'Ada')
  expectShape(await answerOf(['get', key('of-redis'), '--db', '5']), { value: 'Ada' })
  assert.deepEqual(await answerOf(['del', key('of-redis'), '--db', '5']), { deleted: true })
  assert.equal(await redis.get(key('of-redis')), null)
  redis.disconnect()
}

async function mistakes() {
  const unreachable = await quorate([
    'get',
    'a',
    '--endpoints',
    '127.0.0.1:1',
    '--timeout',
    '500ms',
    '-o',
    'json',
  ])
  assert.equal(unreachable.code, 4)
  assert.equal(JSON.parse(unreachable.err).code, 'CANNOT_CONNECT')
  assert.equal((await quorate(['get', 'a'], { QUORATE_TIMEOUT: 'nonsense' })).code, 2)
}
