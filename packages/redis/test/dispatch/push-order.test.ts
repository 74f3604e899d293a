// A worker that gets a job finds what the producer wrote before the push, in all slots (docs/correctness.md, rule 33).
import { slotOf } from '@quorate/protocol'
import fc from 'fast-check'
import { expect, it } from 'vitest'
import { type Context, newClient } from '../../src/context.ts'
import type { JobOwner } from '../../src/dispatch/end-call.ts'
import { requestOf } from '../../src/dispatch/execute-command.ts'
import type { Job } from '../../src/dispatch/job.ts'
import { jobOf } from '../../src/dispatch/job-of.ts'
import { Pipeline } from '../../src/dispatch/pipeline.ts'
import { startCall } from '../../src/dispatch/start-call.ts'
import { modelClient } from '../support/model-client.ts'
import { ModelStore, slotOfName } from '../support/model-store.ts'
import { replied } from '../support/scripted-port.ts'
import { testRuntime } from '../support/test-runtime.ts'

/** The numbers of the commands that left in one call, and of those that had finished by then. Numbers begin at 0. */
interface Call {
  readonly commands: readonly number[]
  readonly finished: ReadonlySet<number>
  readonly round: number
}

function deferred<Value>() {
  const holder: { resolve: (value: Value) => void } = { resolve: () => undefined }
  const promise = new Promise<Value>((resolve) => (holder.resolve = resolve))
  return { promise, resolve: holder.resolve }
}

/** Sends the lines as one pipeline. In each round, `ends` chooses the calls in flight that get their answer. */
async function callsOf(lines: readonly string[], ends: (count: number) => number | 'all' = () => 'all') {
  const client = newClient(1, 'test', 0)
  const calls: Call[] = []
  const finished = new Set<number>()
  const inFlight: (() => Promise<void> | void)[] = []
  let round = 0
  const finish = (job: Job): void => {
    finished.add(job.number - 1)
    pipeline.finish(job, null)
  }
  const start = (first: Job): void => {
    const [answer, answered] = [deferred<unknown>(), deferred<void>()]
    const batcher = { beforeNextWrites: queueMicrotask, run: () => answer.promise }
    const server = {}
    const context = { client, batcher, server, runtime: testRuntime, tracking: { tracker: null } }
    const owner = { pipeline, finish, startClock: () => undefined, proceed: answered.resolve }
    const isShared = first.request.definition?.native === undefined
    if (isShared) startCall(first, context as unknown as Context, owner as unknown as JobOwner)
    const commands = [first.number - 1]
    for (let job = first.nextOfKey; job?.state === 'running'; job = job.nextOfKey)
      commands.push(job.number - 1)
    calls.push({ commands, finished: new Set(finished), round })
    inFlight.push(() => {
      if (!isShared) return finish(first)
      answer.resolve([replied(...commands)])
      return answered.promise
    })
  }
  const pipeline: Pipeline = new Pipeline({
    start,
    send: () => 1,
  })
  for (const line of lines)
    pipeline.add(
      jobOf(requestOf(line.split(' ').map((word) => Buffer.from(word))), {
        client,
        servesAllCommands: true,
        mayRunEarly: true,
      }),
    )
  for (pipeline.advance(); inFlight.length > 0; pipeline.advance()) {
    const chosen = ends(inFlight.length)
    for (const end of chosen === 'all' ? inFlight.splice(0) : inFlight.splice(chosen, 1)) await end()
    round += 1
  }
  expect([pipeline.inFlight, calls.flatMap(({ commands }) => commands).length]).toEqual([0, lines.length])
  return calls
}

const kinds = [
  { line: 'GET k', rank: null },
  { line: 'HGET k f', rank: null },
  { line: 'SET k 1', rank: 0 },
  { line: 'HSET k f 1', rank: 0 },
  { line: 'DEL k {b}2 d', rank: 0 },
  { line: 'ZADD k 1 a', rank: 1 },
  { line: 'LPUSH k a', rank: 2 },
  { line: 'XADD k * f 1', rank: 2 },
]

it('a push begins after the earlier writes of a lower rank, in whatever order the calls end', async () => {
  const command = fc
    .tuple(fc.constantFrom(...kinds), fc.constantFrom('a', 'b', 'c', '{a}1', '{b}1'))
    .map(([{ line, rank }, key]) => ({ line: line.replace('k', key), rank, key }))
  const commands = fc.array(command, { maxLength: 12 })
  const property = fc.asyncProperty(commands, fc.infiniteStream(fc.nat()), async (sent, choices) => {
    const calls = await callsOf(
      sent.map(({ line }) => line),
      (count) => choices.next().value % count,
    )
    /** A write behind a push on its own key may count as that push. */
    const rankAt = (at: number): number =>
      Math.max(...sent.slice(0, at + 1).map(({ key, rank }) => (key === sent[at]?.key ? (rank ?? 0) : 0)))
    const overtaken = calls.flatMap(({ commands: shared, finished }) =>
      shared.flatMap((at) =>
        sent.slice(0, at).filter(({ key, rank }, earlier) => {
          const isAwaited =
            key === sent[at]?.key || (rank !== null && rankAt(earlier) < (sent[at]?.rank ?? 0))
          return isAwaited && !finished.has(earlier) && !shared.includes(earlier)
        }),
      ),
    )
    expect(overtaken).toEqual([])
  })
  await fc.assert(property, { numRuns: 300 })
})

it.each([
  [['SET job# 1'], 1, 50],
  [['LPUSH queue #'], 1, 1],
  [['LPUSH queue# 1'], 1, 50],
  [['GET job#', 'LPUSH queue #'], 1, 51],
  [['HSET {q}job# f 1', 'LPUSH {q}queue #'], 1, 1],
  [['LPUSH feed# 1', 'LTRIM feed# 0 9'], 1, 50],
  [['LPUSH feed# 1', 'EXPIRE feed# 9'], 2, 100],
  [['SET job# 1', 'LPUSH queue #'], 2, 51],
  [['DEL job# other#', 'LPUSH queue #'], 2, 51],
  [['HSET job# f 1', 'ZADD due 1 #', 'LPUSH queue #'], 3, 52],
])('fifty times %j takes %i rounds and %i calls', async (lines, rounds, count) => {
  const all = Array.from({ length: 50 }, (_, at) => lines.map((line) => line.replaceAll('#', String(at))))
  const calls = await callsOf(all.flat())
  expect([(calls.at(-1)?.round ?? 0) + 1, calls.length]).toEqual([rounds, count])
})

it('a MULTI commits the slot of a push after the slots of its other writes', async () => {
  const store = new ModelStore()
  const steps: string[] = []
  const run = store.runProgram.bind(store)
  const keys = ['job', 'due', '{x}log', 'queue']
  store.runProgram = async (program) => {
    const key = keys.find((one) => slotOfName(one) === slotOf(program.key))
    steps.push(`send ${key}`)
    return run(program).finally(() => steps.push(`commit ${key}`))
  }
  await modelClient(store).multi(
    ['set', 'job', '1'],
    ['set', '{x}args', '1'],
    ['rpush', '{x}log', '1'],
    ['zadd', 'due', '1', 'job'],
    ['lpush', 'queue', 'job'],
  )
  expect(steps).toEqual(keys.flatMap((key) => [`send ${key}`, `commit ${key}`]))
})
