// The outputs of the checker: page, text, JSON and exit codes.
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { runCheck } from '../src/command/run-check.ts'
import { ordinalScale, linearScale } from '../src/report/lane-scale.ts'
import { done, open, record, type PartialRecord } from './support/histories.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-report-'))
afterAll(() => rmSync(directory, { recursive: true }))

const hostile = '</title><script>alert("x")</script>&\u001b[2J'
const stale: readonly PartialRecord[] = [
  { ...done('set', 'a', undefined, 0, 1_000), process: hostile },
  done('set', 'b', undefined, 2_000, 3_000),
  { ...done('get', undefined, 'a', 4_000, 5_000), process: 'reader' },
  open('set', hostile, 4_500),
]

function file(name: string, lines: readonly string[]): string {
  const target = path.join(directory, name)
  writeFileSync(target, lines.map((line) => `${line}\n`).join(''))
  return target
}

function historyFile(story: readonly PartialRecord[]): string {
  return file(
    'history.jsonl',
    story.map((partial, at) => JSON.stringify(record(partial, at + 1))),
  )
}

function run(...args: string[]) {
  const printed = { out: '', error: '' }
  const code = runCheck(args, {
    out: (text) => (printed.out += text),
    error: (text) => (printed.error += text),
  })
  return { code, ...printed }
}

test('the checker refuses a history without any ok operations', () => {
  for (const story of [[], [open('set', 'a', 0)]]) {
    const { code, out, error } = run(historyFile(story), '--model', 'register')
    expect([code, out]).toEqual([2, ''])
    expect(error).toMatch(/history\.jsonl: the history has no ok operations/)
  }
})

test('the exit code is 0 for ok, 1 for illegal, 2 for wrong input and 3 for unknown', () => {
  expect(run(historyFile(stale.slice(0, 2)), '--model', 'register')).toMatchObject({ code: 0, error: '' })
  expect(run(historyFile(stale), '--model', 'register')).toMatchObject({ code: 1, error: '' })
  const hard = [
    ...Array.from({ length: 30 }, (_, at) => open('incr', at + 1, at)),
    done('get', undefined, 466, 50, 51),
  ]
  expect(run(historyFile(hard), '--model', 'counter', '--steps', '100')).toMatchObject({ code: 3 })
  for (const args of [
    [],
    ['--model', 'register'],
    ['x', '--model', 'no'],
    ['x', '--model', 'register', '--what'],
  ])
    expect(run(...args)).toMatchObject({ code: 2, out: '' })
  expect(run(path.join(directory, 'missing'), '--model', 'register').error).toMatch(/ENOENT/)
  const wrong = run(file('wrong.jsonl', ['{"process":1}']), '--model', 'register')
  expect(wrong.code).toBe(2)
  expect(wrong.error).toMatch(/wrong\.jsonl: line 1, field "type"/)
  expect(run('--help')).toMatchObject({ code: 0, error: '' })
})

test('the text report marks the suspect operation and contains no control characters', () => {
  const { out } = run(historyFile(stale), '--model', 'register')
  expect(out).toMatch(/^> line 3, process reader: get -> "a"/m)
  expect(out.replaceAll('\n', '')).not.toMatch(/\p{Cc}/u)
})

test('the JSON report holds the verdict, the minimised history and the suspect operation', () => {
  const parsed: unknown = JSON.parse(run(historyFile(stale), '--model', 'register', '--json').out)
  expect(parsed).toMatchObject({
    verdict: 'illegal',
    operations: { ok: 3, fail: 0, info: 1 },
    notOk: [
      {
        key: 'k',
        confirmed: true,
        suspects: [3],
        minimised: [{ line: 1 }, { line: 2 }, { line: 3, suspect: true }],
      },
    ],
  })
})

test('the HTML report marks the suspect operation, draws faults, escapes all text and is self-contained', () => {
  const faults = file('faults.jsonl', [
    JSON.stringify({ from: 2_500, to: 4_200, label: `cut ${hostile}`, node: 'n1' }),
  ])
  const report = path.join(directory, 'report.html')
  run(historyFile(stale), '--model', 'register', '--report', report, '--faults', faults)
  const page = readFileSync(report, 'utf8')
  expect(page).toMatch(/class="bar evidence suspect"><title>line 3, process reader: get -&gt; &quot;a&quot;/)
  expect(page).toMatch(/<g class="fault"><title>cut &lt;\/title&gt;/)
  expect(page).toMatch(/class="bar open"/)
  expect(page).not.toMatch(/<script/)
  expect(page).not.toMatch(/https?:|src=|url\(/)
  expect(page).not.toContain('\u001b')
  expect(page).toContain("default-src 'none'")
})

test('an operation that returns at the largest possible time does not stretch the timeline', () => {
  const report = path.join(directory, 'endless.html')
  const story = [
    done('set', 'a', undefined, 0, 8_000_000),
    done('get', undefined, 'a', 0, Number.MAX_SAFE_INTEGER),
  ]
  run(historyFile(story), '--model', 'register', '--report', report)
  expect(readFileSync(report, 'utf8')).toContain('>+1 ms<')
})

test('a fault that ends before it begins is refused with its line number', () => {
  const faults = file('faults.jsonl', [JSON.stringify({ from: 2, to: 1, label: 'x' })])
  const { code, error } = run(historyFile(stale), '--model', 'register', '--faults', faults)
  expect(code).toBe(2)
  expect(error).toMatch(/faults\.jsonl: line 1, field "to"/)
})

test('the timeline has either a linear time scale or an ordinal scale with equal steps', () => {
  const moments = [0, 10, 1_000, 1_010]
  expect(moments.map(ordinalScale(moments, 0, 2_000).at)).toEqual([0, 0.25, 0.5, 0.75])
  expect(moments.map(linearScale(0, 2_000).at)).toEqual([0, 0.005, 0.5, 0.505])
  // A fault may begin before the first operation, between two, or behind the last one.
  expect([-5, 505, 9_000].map(ordinalScale(moments, 0, 2_000).at)).toEqual([0, 0.375, 1])
  expect(
    linearScale(0, 8_000_000)
      .ticks.map(({ label }) => label)
      .slice(0, 3),
  ).toEqual(['+0 ms', '+1 ms', '+2 ms'])
})
