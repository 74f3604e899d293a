// The pages of a run, a seed and a matrix: their figures, their words, and that foreign text stays text.
import { expect, test } from 'vitest'
import { checkLinearizable } from '../../../src/shared/check/linearizable.ts'
import { reproduceCommand } from '../../../src/shared/command-line/flags.ts'
import { formatMatrix } from '../../../src/real/report/matrix-report.ts'
import { formatDuration, formatTimestamp } from '../../../src/shared/report/numbers.ts'
import { formatPage, leadershipBars } from '../../../src/real/report/trial-report.ts'
import { formatSeedPage, type TracedSeed } from '../../../src/simulator/command-line/seed-report.ts'
import type { TrialResult } from '../../../src/real/trial/result.ts'
import { toFinding } from '../../../src/real/trial/trial.ts'
import type { FaultRecord } from '../../../src/shared/history/run-events.ts'
import type { Operation } from '../../../src/shared/history/history.ts'

const hostile = `</title><script>alert("x")</script>&'\u001b[2J`

function operation(fields: Partial<Operation> & Pick<Operation, 'callMs' | 'returnMs'>): Operation {
  return {
    process: 'register-1',
    type: 'ok',
    f: 'get',
    key: 'key-1',
    argument: null,
    expectedVersion: null,
    applied: false,
    seen: { value: null, version: null },
    position: null,
    shard: 1,
    error: null,
    ...fields,
  }
}

function fault(fields: Partial<FaultRecord>): FaultRecord {
  return {
    nemesis: 'crash',
    what: 'n1 is killed',
    machines: ['n1'],
    fromMs: 2_000,
    toMs: 4_000,
    proof: 'process 7 is gone',
    recoveryMs: 512,
    ...fields,
  }
}

const nothing: TrialResult = {
  verdict: 'ok',
  store: 'quorate',
  workloads: ['register'],
  nemeses: [],
  nodes: 3,
  clients: 8,
  seed: 7,
  startedAt: '2026-01-02T03:04:05.678Z',
  lengthMs: 10_000,
  isolation: { network: 'none', disks: 'folder' },
  counts: { ok: 0, fail: 0, info: 0 },
  rates: { before: 0, during: 0, after: 0 },
  faults: [],
  leaders: [],
  findings: [],
}

/** Returns what a reader sees: no tags, entities as their characters. */
function textOf(page: string): string {
  return page
    .replace(/<style>[^<]*<\/style>/, '')
    .replaceAll(/<[^>]*>/g, ' ')
    .replaceAll(/\s+/g, ' ')
}

test('the report page counts operations by outcome and call time, and errors by code', () => {
  const page = formatPage({ ...nothing, lengthMs: 20_000 }, [
    operation({ callMs: 100, returnMs: 110 }),
    operation({ callMs: 200, returnMs: 230 }),
    operation({ callMs: 900, returnMs: 2_900 }),
    operation({ callMs: 1_500, returnMs: 1_501, type: 'fail', error: 'NO_LEADER' }),
    operation({ callMs: 1_600, returnMs: null, type: 'info', error: 'TIMEOUT' }),
    // A final read, behind the end.
    operation({ callMs: 20_100, returnMs: 20_200 }),
  ])
  expect(textOf(page)).toContain('get 4 1 1 30 ms 2.0 s 2.0 s')
  expect(textOf(page)).toMatch(/ 0.0 s 3 0 0 30 ms 2.0 s 2.0 s 1.0 s 0 1 1 - - - .* 19.0 s 0 0 0 - - - $/)
  expect(textOf(page)).toContain(
    'NO_LEADER failed: it did not happen 1 1.5 s 1.5 s TIMEOUT unknown: it may have',
  )
})

test('the report page shows each fault as a band, and as a row with its proof or the reason for having none', () => {
  const faults = [fault({}), fault({ proof: null, recoveryMs: null }), fault({ problem: 'n1 did not start' })]
  const page = formatPage({ ...nothing, nemeses: ['crash'], faults }, [])
  expect(page.match(/<g class="fault"><title>crash \(n1\)/g)).toHaveLength(3)
  // Two rows have room for the names of bands that begin together.
  expect(page.match(/>crash \(n1\)<\/text>/g)).toHaveLength(2)
  for (const text of [
    '2.0 s 2.0 s crash: n1 is killed process 7 is gone 512 ms',
    'none: had no effect overlapped another fault',
    'n1 did not start',
    'crash 3 1 512 ms 512 ms',
  ])
    expect(textOf(page)).toContain(text)
})

test('a leadership bar ends when its machine leads no group, and continues while other machines change', () => {
  const leading = (machine: string, group: string, term: number) => ({ machine, group, term })
  const leaders = [
    { atMs: 0, leading: [leading('n1', '1', 3), leading('n1', '2', 4), leading('n2', '3', 1)] },
    { atMs: 100, leading: [leading('n1', '1', 3), leading('n1', '2', 4)] },
    { atMs: 200, leading: [leading('n2', '1', 5)] },
    { atMs: 300, leading: [leading('n1', '1', 6)] },
  ]
  expect(leadershipBars(leaders, 1_000).map(({ from, to, title }) => [from / 1e6, to / 1e6, title])).toEqual([
    [0, 200, 'n1 leads 1 in term 3, 2 in term 4'],
    [0, 100, 'n2 leads 3 in term 1'],
    [200, 300, 'n2 leads 1 in term 5'],
    [300, 1_000, 'n1 leads 1 in term 6'],
  ])
})

test('durations from microseconds to hours are formatted in readable units', () => {
  expect(
    [0, 0.4213, 9.96, 874.2, 999.7, 3_940, 59_960, 725_000, 7_300_000].map((ms) =>
      formatDuration(ms).replaceAll('\u{A0}', ' '),
    ),
  ).toEqual(['0 ms', '0.42 ms', '10 ms', '874 ms', '1.0 s', '3.9 s', '1 min 0 s', '12 min 5 s', '2 h 1 min'])
  expect([formatTimestamp(59_960), formatTimestamp(67_440.12, 4)]).toEqual(['60.0\u{A0}s', '67.4401\u{A0}s'])
})

test('the command that reproduces a run is quoted for the shell', () => {
  expect(reproduceCommand({ workload: 'register,cas', system: "./it's mine.mjs", seed: 7 })).toBe(
    String.raw`npm run harness -- run --workload register,cas --system './it'\''s mine.mjs' --seed 7`,
  )
})

test('the report page explains each verdict, even for a run without faults and operations', () => {
  const meanings = {
    ok: /No faults were injected/,
    illegal: /A checker reported a violation/,
    unknown: /could not decide/,
    failed: /proves nothing/,
  }
  for (const [verdict, meaning] of Object.entries(meanings)) {
    const page = formatPage({ ...nothing, verdict: verdict as TrialResult['verdict'] }, [])
    expect(textOf(page)).toMatch(meaning)
    expect(page).toContain(`<span class="mark ${verdict}">`)
    expect(page).not.toMatch(/NaN|Infinity|undefined|null/)
  }
})

test('the report page calls a history linearizable only as far as the run has checked that', () => {
  const read = operation({ callMs: 1, returnMs: 2 })
  const summaryOf = (fields: Partial<TrialResult>, history = [read]) =>
    /class="summary">([^<]*)/.exec(
      formatPage({ ...nothing, linearizable: ['register'], ...fields }, history),
    )?.[1]
  expect(summaryOf({})).toBe('The history is linearizable.')
  expect(summaryOf({ workloads: ['register', 'queue'] })).toBe('The history of register is linearizable.')
  expect(summaryOf({}, [{ ...read, how: 'stale' }])).toContain('apart from reads that allowed a stale')
  expect(summaryOf({}, [])).toBeUndefined()
  for (const verdict of ['ok', 'illegal', 'unknown'] as const)
    expect(summaryOf({ verdict, linearizable: [] })).toBeUndefined()
  const unwritten = [{ ...read, seen: { value: 'never written', version: 1 } }]
  const findings = checkLinearizable(new Map([[read.key, unwritten]])).map((violation) =>
    toFinding({ ...violation, message: 'any wording' }, 0),
  )
  expect(summaryOf({ verdict: 'illegal', findings }, unwritten)).toBe('The history is not linearizable.')
})

test('the report page says that a correct store could have answered so only if every workload was checked', () => {
  const read = operation({ callMs: 1, returnMs: 2 })
  const checked = { ...nothing, linearizable: ['register'] }
  expect(formatPage(checked, [read])).toContain('A correct store could have given all')
  expect(formatPage(checked, [{ ...read, how: 'stale' }])).not.toContain('correct store')
  const partly = formatPage({ ...checked, workloads: ['register', 'mine'] }, [read])
  expect(partly).not.toContain('correct store')
  expect(partly).toContain('not shown to be linearizable: mine.')
})

test('the report page says that no order explains a finding only if a checker has searched for one', () => {
  const evidence = [1, 3].map((callMs) => operation({ callMs, returnMs: callMs + 1 }))
  const finding = { by: 'mine', message: 'too slow', operations: [], evidence }
  const illegal = { ...nothing, verdict: 'illegal' } as const
  expect(formatPage({ ...illegal, findings: [finding] }, evidence)).not.toMatch(/No order|correct store/)
  expect(
    formatPage({ ...illegal, findings: [{ ...finding, refutesLinearizability: true }] }, evidence),
  ).toMatch(/a correct store cannot return.*No order of these 2/s)
})

/** Returns the centres of an outcome's markers. The plot spans x from 108 to 908, and y from 260 up to 0. */
const markersOf = (page: string, type: Operation['type']): string[] =>
  new RegExp(`<path class="${type}" d="([^"]*)`).exec(page)?.[1]?.match(/(?<=M)\d+ -?\d+/g) ?? []

test('the plot places operations by call time and the logarithm of their latency, under the faults', () => {
  const page = formatPage({ ...nothing, faults: [fault({})] }, [
    operation({ callMs: 0, returnMs: 1 }),
    operation({ callMs: 2_000, returnMs: 2_010 }),
    operation({ callMs: 5_000, returnMs: 15_000, type: 'fail' }),
    operation({ callMs: 10_000, returnMs: null, type: 'info' }),
  ])
  expect(markersOf(page, 'ok')).toEqual(['108 260', '268 195'])
  expect(markersOf(page, 'fail')).toEqual(['508 0'])
  expect(markersOf(page, 'info')).toEqual(['908 -20'])
  expect(page).toMatch(/crash \(n1\)<\/title><rect class="shade" x="268" y="-50" width="160"/)
  expect(textOf(page)).toMatch(/1 ms 10 ms 100 ms 1 s 10 s .* no answer 2 ok 1 failed 1 unknown/)
})

test('the plot has room for a latency of zero, and for a call after the end of the run', () => {
  const page = formatPage(
    nothing,
    [10_000, 20_000].map((callMs) => operation({ callMs, returnMs: callMs })),
  )
  expect(markersOf(page, 'ok')).toEqual(['508 260', '908 260'])
})

test('the plot thins dense operations, but keeps an outlier and a failure among them', () => {
  const page = formatPage(nothing, [
    ...Array.from({ length: 10_000 }, (_, callMs) => operation({ callMs, returnMs: callMs + 1 })),
    operation({ callMs: 5_000, returnMs: 6_000 }),
    operation({ callMs: 5_000, returnMs: 5_001, type: 'fail' }),
  ])
  expect(markersOf(page, 'ok').length).toBeLessThan(500)
  expect(markersOf(page, 'ok')).toContain('508 0')
  expect(markersOf(page, 'fail')).toEqual(['508 260'])
})

test('a finding shows its operations, and marks the operation that cannot be linearized', () => {
  const write = operation({ f: 'set', argument: 'new', applied: true, callMs: 1_000, returnMs: 1_010 })
  const read = operation({
    process: 'register-2',
    seen: { value: 'old', version: 3 },
    callMs: 2_000,
    returnMs: 2_010,
  })
  const other = operation({
    key: 'key-2',
    seen: { value: 'elsewhere', version: 1 },
    callMs: 2_001,
    returnMs: 2_002,
  })
  const first = operation({ f: 'set', argument: 'old', applied: true, callMs: 100, returnMs: 110 })
  const finding = {
    by: 'linearizability',
    message: 'key-1 is not linearizable',
    operations: [],
    evidence: [first, write, { ...read, isSuspect: true as const }],
    refutesLinearizability: true as const,
  }
  const page = formatPage({ ...nothing, verdict: 'illegal', findings: [finding] }, [
    first,
    write,
    other,
    read,
  ])
  expect(textOf(page)).toMatch(/4 register-2 get → old 2\.000 2\.010 cannot be linearized/)
  expect(page).toMatch(/class="bar evidence suspect"><title>line 4, process register-2: get → old/)
  expect(textOf(page)).toContain('had been replaced at least 990 ms before the read started')
  expect(page).not.toContain('elsewhere')
})

test('the report page loads no external resource, and escapes text from users', () => {
  const strange = operation({
    process: hostile,
    key: hostile,
    error: hostile,
    type: 'info',
    f: 'set',
    argument: hostile,
    callMs: 2_500,
    returnMs: null,
  })
  const finding = { by: hostile, message: hostile, operations: [hostile], evidence: [strange] }
  const page = formatPage(
    {
      ...nothing,
      verdict: 'illegal',
      store: hostile,
      workloads: [hostile],
      nemeses: [hostile],
      repeat: hostile,
      isolation: { network: hostile, disks: hostile },
      faults: [fault({ nemesis: hostile, what: hostile, machines: [hostile], proof: hostile })],
      leaders: [{ atMs: 0, leading: [{ machine: hostile, group: hostile, term: 1 }] }],
      findings: [finding, finding],
    },
    [strange],
  )
  expect(page).toContain('&lt;script&gt;')
  expect(page).not.toMatch(/<script/)
  expect(page).not.toContain('\u001b')
  expect(page.match(/<\/title>/g)?.length).toBe(page.match(/<title>/g)?.length)
  expect(page).not.toMatch(/https?:|src=|url\(/)
  expect(page).toContain("default-src 'none'")
})

test('the matrix page counts the runs that are not ok, and links to each finished run', () => {
  const row = { workload: hostile, nemesis: 'crash', directory: 'a "b', result: nothing }
  const page = formatMatrix([row, { ...row, directory: 'c', result: null }], 4)
  expect(textOf(page)).toMatch(/1 of 2 runs failed.* ok 0 0 0 .* did not finish/)
  expect(page.match(/href="[^"]*"/g)).toEqual(['href="a%20%22b/index.html"'])
  expect(page).not.toMatch(/<script/)
  expect(textOf(formatMatrix([row], 4))).toContain('1 of 4 runs ok')
})

const line = (timeMs: number, process: string, text: string) => ({ timeMs, process, text })
const message = (timeMs: number, group: number, text: string) => ({
  timeMs,
  from: 'n1',
  to: 'n2',
  group,
  text,
})
const seed: TracedSeed = {
  seed: 7,
  violations: [],
  history: [],
  schedule: [],
  loadFromMs: 0,
  lines: [],
  messages: [],
}

test('the page of a seed shows all faults and the messages just before the violation, with HTML escaped', () => {
  const page = formatSeedPage(
    {
      ...seed,
      lines: [
        line(100, 'world', 'fault pause node=n1 for=1'),
        line(200, 'n1', 'long ago'),
        line(60_000, 'world', 'VIOLATION <script>'),
        line(64_000, 'n1', 'much later'),
      ],
      messages: [
        message(300, 1, 'early'),
        message(59_000, 1, 'append 1..2 t<3>'),
        message(63_000, 1, 'late'),
      ],
      violations: [{ checker: 'durable', message: 'on the disks of <nobody>\nat <a>\nat b', operations: [] }],
    },
    'main-sim --seed <7>',
  )
  for (const shown of [
    'fault pause',
    'VIOLATION &lt;script&gt;',
    '→ n2: g1 append 1..2 t&lt;3&gt;',
    '&lt;nobody&gt;</h2>\n<pre>at &lt;a&gt;<br>at b</pre>',
  ])
    expect(page).toContain(shown)
  for (const hidden of ['long ago', 'much later', 'early', 'late<', '<script', '<7>'])
    expect(page).not.toContain(hidden)
})

test("the page of a seed marks the operation that cannot be linearized, and shows only its shard's messages", () => {
  const read = operation({ callMs: 5_000, returnMs: 5_010, shard: 2 })
  const violation = { checker: 'linearizability', message: 'wrong', operations: [read], suspects: [read] }
  const messages = [message(4_000, 1, 'of another shard'), message(4_000, 2, 'vote? t3')]
  const text = textOf(formatSeedPage({ ...seed, violations: [violation], history: [read], messages }, ''))
  expect(text).toContain('register-1 get → nothing 5.000 5.010 cannot be linearized')
  expect(text).toMatch(/4.0000 s → n2: g2 vote\? t3 5.0000 s register-1: calls get key-1/)
  expect(text).not.toContain('of another shard')
})
