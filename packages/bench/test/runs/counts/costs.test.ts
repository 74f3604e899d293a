// The arithmetic and the tables of the run `counts`.
import { expect, it } from 'vitest'
import { allocationsBelow } from '../../../src/profile/counter.ts'
import { type Cost, costOfOne, layerOf, type Role, type Sample } from '../../../src/runs/counts/costs.ts'
import { parseSummary } from '../../../src/runs/counts/system-calls.ts'
import { functionTables, layerTable, systemCallTable, totalsTable } from '../../../src/runs/counts/tables.ts'

const RAFT = 'file:///checkout/packages/raft/src/core/step.ts'
const TICKER = 'file:///checkout/packages/node/src/lifecycle/ticker.ts'
const WS = 'file:///checkout/node_modules/.pnpm/ws@8.0.0/node_modules/ws/lib/sender.js'

/** Each process has the same background work, and `steps` calls of 100 bytes and one `write` for each operation. */
function sample(operations: number, steps: readonly (readonly [Role, number])[]): Sample {
  const processes = steps.map(([role, calls]) => ({
    role,
    functions: [
      { url: RAFT, name: 'step', calls: calls * operations + 70, bytes: 100 * calls * operations },
      { url: TICKER, name: 'tick', calls: 5_000, bytes: 90_000 },
      { url: 'node:inspector', name: 'post', calls: operations, bytes: 0 },
    ],
    systemCalls: new Map([
      ['write', operations + 30],
      ['futex', 400],
    ]),
  }))
  return { operations, processes }
}

function cost(leaderCalls: number): Cost {
  const steps = [
    ['client', 1],
    ['follower', 2],
    ['leader', leaderCalls],
    ['follower', 4],
  ] as const
  return costOfOne(sample(80, steps), sample(16, steps))
}

const rowsOf = (table: string): string[][] =>
  table
    .split('\n')
    .slice(2)
    .map((line) => line.split(/ {2,}/))

it('the cost of an operation excludes background work, and is the mean of the followers', () => {
  expect(rowsOf(layerTable('get', [cost(10)], 'package'))).toEqual([
    ['raft', '1', '100', '10', '1,000', '3', '300'],
    ['total', '1', '100', '10', '1,000', '3', '300'],
  ])
  expect(rowsOf(systemCallTable('get', [cost(10)]))).toEqual([
    ['write', '1.0', '1.0', '1.0'],
    ['total', '1.0', '1.0', '1.0'],
  ])
})

it('the tables show the numbers of the other build in brackets', () => {
  const costs = [cost(10), cost(20)]
  expect(rowsOf(totalsTable(new Map([['get', costs]])))[1]).toEqual([
    'get',
    'leader',
    '10 (20)',
    '1,000 (2,000)',
    '1.0 (1.0)',
  ])
  expect(functionTables('get', costs, 5).map(rowsOf)[2]).toEqual([['step raft/core/step', '10.0 (20.0)']])
})

it.each([
  [RAFT, 'raft', 'raft/core', 'raft/core/step'],
  ['file:///packages/other/packages/redis/dist/index.js', 'redis', 'redis', 'redis/index'],
  [WS, 'ws', 'ws', 'ws/lib/sender.js'],
  ['node:internal/timers', 'Node.js', 'Node.js', 'node:internal/timers'],
  ['', 'V8', 'V8', 'V8'],
  ['file:///checkout/packages/bench/src/quorate/probe.ts?count', null, null, null],
])('the module "%s" belongs to the layer %s', (url, ...layers) => {
  expect([layerOf(url, 'package'), layerOf(url, 'folder'), layerOf(url, 'file')]).toEqual(layers)
})

it('the bytes of a built-in function count for its caller', () => {
  const frame = { scriptId: '0', lineNumber: 0, columnNumber: 0 }
  const map = { callFrame: { ...frame, url: '', functionName: 'map' }, selfSize: 64, children: [] }
  const step = { callFrame: { ...frame, url: RAFT, functionName: 'step' }, selfSize: 0, children: [map] }
  expect(allocationsBelow(step)).toEqual([{ url: RAFT, name: 'step', calls: 0, bytes: 64 }])
})

it('the summary of strace is read without its header and its total', () => {
  const output = `strace: Process 7 attached with 11 threads
strace: Process 7 detached
syscall              calls
---------------- ---------
epoll_pwait            310
pwrite64                12
---------------- ---------
total                  322
`
  expect(Object.fromEntries(parseSummary(output))).toEqual({ epoll_pwait: 310, pwrite64: 12 })
})
