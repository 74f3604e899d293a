// The checker of linearizability: `quorate-check` with its exit codes, and `quorate/checker`.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import {
  checkHistory,
  formatHtml,
  History,
  HistoryError,
  modelNamed,
  models,
  parseRecord,
  readHistory,
} from 'quorate/checker'
import { expectShape } from '../support/shape.mjs'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const at = (name) => path.join(directory, name)
const good = [
  '{"process":3,"type":"ok","f":"set","key":"k","value":7,"call":1200,"return":2900,"epoch":1,"version":2,"clock":5}',
  '{"process":4,"type":"ok","f":"get","key":"k","result":7,"call":1800,"return":3100,"more":"ignored"}',
  '{"process":5,"type":"info","f":"set","key":"k","value":8,"call":1900,"return":null}',
  '{"process":"system","type":"ok","f":"evict","key":"k","call":4000,"return":4100}',
  '',
]
const bad = [...good, '{"process":4,"type":"ok","f":"get","key":"k","result":9,"call":5000,"return":5100}']
writeFileSync(at('good.jsonl'), good.join('\n'))
writeFileSync(at('bad.jsonl'), bad.join('\n'))
writeFileSync(at('wrong.jsonl'), '{"process":3}\n')
writeFileSync(at('faults.jsonl'), '{"from":1000,"to":2000,"label":"partition","node":"n1"}\n')

const check = (...args) => spawnSync('quorate-check', args, { encoding: 'utf8', shell: false })
assert.equal(check(at('good.jsonl'), '--model', 'register').status, 0)
assert.equal(check(at('wrong.jsonl'), '--model', 'register').status, 2)
const bounds = ['--seconds', '10', '--steps', '1000000', '--no-witness']
const reported = ['--json', '--report', at('report.html'), '--faults', at('faults.jsonl')]
const illegal = check(at('bad.jsonl'), '--model', 'register', ...bounds, ...reported)
assert.equal(illegal.status, 1)
expectShape(JSON.parse(illegal.stdout), {
  verdict: 'illegal',
  model: 'register',
  operations: { ok: 4, fail: 0, info: 1 },
  keys: 1,
  engines: 'object',
  notOk: [
    {
      key: 'k',
      operations: 5,
      engine: 'string',
      summary: 'string',
      minimised: ['object'],
      suspects: ['number'],
    },
  ],
  refutedWitnesses: 'object',
})
assert.match(readFileSync(at('report.html'), 'utf8'), /^<!doctype html>/)

assert.deepEqual(
  ['register', 'cas-register', 'counter', 'append-list', 'set', 'ttl-key', 'fenced-lock'].filter(
    (name) => !models.includes(modelNamed(name)),
  ),
  [],
)

const register = modelNamed('register')
// Windows tools write a byte order mark, UTF-16 and CRLF.
writeFileSync(at('windows.jsonl'), `\uFEFF${good.join('\r\n')}`, 'utf16le')
for (const file of ['good.jsonl', 'windows.jsonl'])
  assert.equal(checkHistory(readHistory(at(file), register), { witness: true }).verdict, 'ok')
assert.equal(check(at('windows.jsonl'), '--model', 'register').status, 0)
assert.throws(() => readHistory(at('wrong.jsonl'), register), HistoryError)
assert.throws(
  () => parseRecord('{', 3),
  (error) => error instanceof HistoryError && error.code === 'BAD_HISTORY' && error.line === 3,
)
rmSync(directory, { recursive: true })

/** Returns a history in which one client writes a number, and another then reads one. */
function historyOf(written, read) {
  const history = new History(register)
  const lines = [
    `{"process":1,"type":"ok","f":"set","key":"k","value":${written},"call":10,"return":20}`,
    `{"process":2,"type":"ok","f":"get","key":"k","result":${read},"call":30,"return":40}`,
  ]
  for (const [index, line] of lines.entries()) history.append(parseRecord(line, index + 1), index + 1)
  return history
}

// Integers beyond 2^53 are compared exactly.
assert.equal(checkHistory(historyOf('9007199254740993', '9007199254740993')).verdict, 'ok')
const rounded = historyOf('9007199254740993', '9007199254740992')
const verdict = checkHistory(rounded, { seconds: 60 })
assert.deepEqual([verdict.verdict, rounded.counts], ['illegal', { ok: 2, fail: 0, info: 0 }])
assert.match(formatHtml(rounded, verdict, []), /<html.*illegal/s)
