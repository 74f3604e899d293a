// The checker as a part of the package: `quorate/checker`, and `quorate-check` with its exit codes.
import assert from 'node:assert/strict'
import { spawnSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import {
  checkHistory,
  formatHtml,
  History,
  HistoryError,
  modelNamed,
  parseRecord,
  readHistory,
} from 'quorate/checker'

const register = modelNamed('register')
const set = '{"process":1,"type":"ok","f":"set","key":"k","value":7,"call":10,"return":20}'
const get = (result) =>
  `{"process":2,"type":"ok","f":"get","key":"k","result":${result},"call":30,"return":40}`

const history = new History(register)
for (const [at, text] of [set, get(null)].entries()) history.append(parseRecord(text, at + 1), at + 1)
const verdict = checkHistory(history, { seconds: 60 })
assert.equal(verdict.verdict, 'illegal')
assert.deepEqual(history.counts, { ok: 2, fail: 0, info: 0 })
assert.match(formatHtml(history, verdict, []), /<html/)
assert.throws(
  () => parseRecord('{', 3),
  (error) => error instanceof HistoryError && error.code === 'BAD_HISTORY' && error.line === 3,
)

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const file = path.join(directory, 'history.jsonl')
writeFileSync(file, `\uFEFF${set}\r\n${get(7)}\r\n`, 'utf16le')
assert.equal(checkHistory(readHistory(file, register)).verdict, 'ok')
assert.equal(spawnSync('quorate-check', [file, '--model', 'register']).status, 0)
writeFileSync(file, `${set}\n${get(8)}\n`)
assert.equal(spawnSync('quorate-check', [file, '--model', 'register']).status, 1)
rmSync(directory, { recursive: true })
