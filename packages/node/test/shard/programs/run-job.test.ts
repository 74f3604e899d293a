// How often the worker repeats the costly part of a command while it fetches the command's rows.
import { ProgramRunner } from '@quorate/redis-commands'
import { encodeProgram, largeProgramLimits } from '@quorate/protocol'
import { afterEach, expect, it, vi } from 'vitest'
import { bytes, MemoryHost } from '../../../../redis-commands/test/memory-host.ts'
import { packRows } from '../../../src/shard/programs/large/packed-rows.ts'
import { JobRun } from '../../../src/shard/programs/large/run-job.ts'

const names = (from: number): string[] => Array.from({ length: 1_000 }, (_, at) => String(from + at))
const host = Object.assign(new MemoryHost(), { pageBytes: 400 })
host.send('SADD', '{a}', ...names(0))
host.send('SADD', '{a}other', ...names(500))

/** Returns the type of the outcome. */
function runJob(words: readonly string[], runner = new ProgramRunner()): string {
  const { slot, now, pageBytes, rowBytes, collectionBytesMax } = host
  const job = {
    slot,
    now,
    pageBytes,
    rowBytes,
    collectionBytesMax,
    group: 1,
    base: 1,
    clockLeadMs: 0,
    seed: 1,
    attempt: { session: { group: 1, version: 1 }, sequence: 1, ackedUpTo: 0, notAfter: now, settles: false },
    body: encodeProgram({ commands: [{ database: 0, argv: words.map(bytes) }] }),
    limits: largeProgramLimits,
    mayUseAllKeys: true,
    entryPartEffects: 1_000,
    sessionReplyBytes: 1_000,
  }
  const run = new JobRun(job, runner).run()
  let step = run.next()
  while (step.value.type === 'rows')
    step = run.next({
      type: 'rows',
      packed: packRows(step.value.names.map((name) => host.read(bytes(name)))),
    })
  return step.value.type
}

afterEach(() => vi.restoreAllMocks())

it.each([
  ['SADD to a new set', ['SADD', '{a}new', ...names(0)], 'changed'],
  ['SADD to a stored set', ['SADD', '{a}', ...names(500)], 'changed'],
  ['SREM', ['SREM', '{a}', ...names(500)], 'changed'],
  ['SINTER', ['SINTER', '{a}', '{a}other'], 'unchanged'],
])('the worker sorts the members of a long %s only once', (_, words, type) => {
  const sort = vi.spyOn(BigUint64Array.prototype, 'sort')
  expect([runJob(words), sort.mock.calls.length]).toEqual([type, 1])
})

it('the worker waits for the owner record of a large value that it replaces, and does not repeat the program for it', () => {
  host.enlarge().send('SET', '{a}large', 'x'.repeat(host.rowBytes + 1))
  const runner = new ProgramRunner()
  const run = vi.spyOn(runner, 'run')
  expect(runJob(['SET', '{a}large', 'y'.repeat(host.rowBytes + 1)], runner)).toBe('changed')
  // The first run may guess that the key is missing.
  expect(run.mock.calls.length).toBeLessThanOrEqual(2)
})
