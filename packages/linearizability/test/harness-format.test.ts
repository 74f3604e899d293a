// The checker reads the harness's `history.jsonl`, and files as other programs save them.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gzipSync } from 'node:zlib'
import { afterAll, expect, test } from 'vitest'
import { runCheck } from '../src/command/run-check.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-harness-format-'))
afterAll(() => rmSync(directory, { recursive: true }))

function check(content: string | Buffer, ...flags: string[]): { code: number; text: string } {
  const file = path.join(directory, 'history.jsonl')
  writeFileSync(file, content)
  const lines: string[] = []
  const print = (line: string): void => void lines.push(line)
  return { code: runCheck([file, ...flags], { out: print, error: print }), text: lines.join('\n') }
}

/** Returns a history in which one operation follows the other, every 10 ms. */
const linesOf = (operations: readonly object[]): string =>
  operations
    .map((fields, at) => {
      const times = {
        callMs: at * 10,
        returnMs: at * 10 + 0.5,
        position: { epoch: 1, version: at + 1, t: at * 10 },
      }
      return `${JSON.stringify({ process: 'c1', type: 'ok', key: 'k', ...times, ...fields })}\n`
    })
    .join('')

const set = (value: unknown, version: number) => ({
  f: 'set',
  argument: value,
  applied: true,
  seen: { value, version },
})
const get = (value: unknown, version: number | null) => ({
  f: 'get',
  applied: false,
  seen: { value, version },
})
const incr = (sum: number, version: number) => ({ ...set(sum, version), f: 'incr', argument: 1 })
const cas = (expectedVersion: number, value: string, version: number) => ({
  ...set(value, version),
  f: 'cas',
  expectedVersion,
})

test.each<[string, before: object[], right: object, wrong: object]>([
  ['a register', [set('a', 1), get('a', 1), set('b', 3)], get('b', 3), get('a', 3)],
  ['a register of numbers', [set(1, 1), set(2, 2)], get(2, 2), get(1, 1)],
  ['a register of objects', [set({ id: 1 }, 1)], get({ id: 1 }, 1), get({ id: 2 }, 1)],
  ['repeated values', [set('a', 1), get('a', 1), set('b', 3), set('a', 4)], get('a', 4), get('b', 3)],
  [
    'conditional sets of repeated values',
    [cas(0, 'a', 1), set('a', 2), { ...cas(1, 'b', 3), applied: false, seen: null }],
    cas(2, 'b', 4),
    cas(0, 'b', 4),
  ],
  ['a number that is read as text', [set(1, 1)], get(1, 1), get('1', 1)],
  ['a value that returns', [set('a', 1), set('b', 2), set('a', 3)], get('a', 3), get('a', 1)],
  ['a condition on a value that returns', [set('a', 1), set('a', 2)], cas(2, 'b', 3), cas(1, 'b', 3)],
  ['a condition on a version of no write', [set('a', 1), set('a', 2)], cas(2, 'b', 3), cas(9, 'b', 3)],
  [
    'a condition that fails without an entry',
    [set('a', 1), set('a', 2)],
    { ...cas(1, 'b', 3), applied: false, seen: null },
    { ...cas(2, 'b', 3), applied: false, seen: null },
  ],
  [
    'a repeated value of unknown outcome',
    [set('a', 1), { ...set('a', 2), type: 'info', applied: false, seen: null, position: null }, get('a', 2)],
    cas(2, 'b', 4),
    get('b', 2),
  ],
  ['a counter beside a register', [{ ...set('a', 1), key: 'other' }, incr(1, 2)], get(1, 2), get(2, 2)],
  ['a key that expires', [{ ...set('a', 1), ttl: 15 }, get('a', 1)], get(null, null), get('a', 1)],
])(
  'a history of the harness with %s passes, and fails at the line of a falsified answer',
  (_, before, right, wrong) => {
    expect(check(linesOf([...before, right]))).toMatchObject({ code: 0 })
    expect(check(linesOf([...before, right]), '--model', 'register')).toMatchObject({ code: 0 })
    expect(check(linesOf([...before, wrong]))).toEqual({
      code: 1,
      text: expect.stringContaining(`> line ${before.length + 1},`),
    })
  },
)

test.each([
  ['incr beside set', [set(1, 1), incr(2, 2)]],
  ['incr or cas on a key that expires', [{ ...incr(1, 1), ttl: 5 }]],
  ['up to 24 days', [{ ...set('a', 1), ttl: 30 * 86_400_000 }]],
  ["lacks the store's clock", [{ ...set('a', 1), ttl: 5, position: null }]],
])('a key that fits no model is unknown: %s', (reason, operations) => {
  const report = path.join(directory, 'report.html')
  expect(check(linesOf(operations), '--report', report)).toEqual({
    code: 3,
    text: expect.stringContaining(reason),
  })
})

test('the verdict says that it does not cover stale reads', () => {
  const history = linesOf([set('a', 1), set('b', 2), { ...get('a', 1), how: 'stale' }])
  expect(check(history)).toEqual({ code: 0, text: expect.stringContaining('allowed a stale value: 1') })
})

test.each(
  Object.entries({
    f: 'read',
    seen: null,
    applied: 'no',
    callMs: '10',
    returnMs: 0,
    position: {},
    key: 7,
    ttl: '1s',
  }),
)('a wrong %s in a history of the harness is refused with its line', (field, value) => {
  const history = linesOf([set('a', 1), { ...get('a', 1), [field]: value }])
  expect(check(history)).toEqual({ code: 2, text: expect.stringContaining(`line 2, field "${field}"`) })
})

const ownFormat = (read: string): string =>
  linesOf([
    { f: 'set', value: 'é', call: 1, return: 2 },
    { f: 'get', result: read, call: 3, return: 4 },
  ])
const harnessFormat = (read: string): string => linesOf([set('é', 1), get(read, 1)])

test.each<[string, (text: string) => string | Buffer]>([
  ['with a byte order mark and CRLF', (text) => `\uFEFF${text.replaceAll('\n', '\r\n')}`],
  ['as UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le')],
  ['as big-endian UTF-16', (text) => Buffer.from(`\uFEFF${text}`, 'utf16le').swap16()],
])('both formats keep their verdicts when they are saved %s', (_, save) => {
  for (const format of [ownFormat, harnessFormat])
    expect(['é', 'è'].map((read) => check(save(format(read)), '--model', 'register').code)).toEqual([0, 1])
})

test.each([
  ['--model is missing', ownFormat('é')],
  ['not valid UTF-8; save the file as UTF-8', Buffer.from(harnessFormat('é'), 'latin1')],
  ['UTF-16 without a byte order mark', Buffer.from(linesOf([set('a', 1)]), 'utf16le')],
  ['gunzip', gzipSync(harnessFormat('é'))],
  ['jq -c', JSON.stringify(set('a', 1), null, 2)],
])('a file that cannot be checked gets the advice "%s"', (advice, content) => {
  expect(check(content)).toEqual({ code: 2, text: expect.stringContaining(advice) })
})
