// The parts of `quorate lock` that need no cluster. The harness runs the whole command beside `flock`.
import { spawn, spawnSync } from 'node:child_process'
import { randomUUID } from 'node:crypto'
import { once } from 'node:events'
import process from 'node:process'
import { QuorateError } from '@quorate/protocol'
import { describe, expect, test, vi } from 'vitest'
import { claimPeriod } from '../../src/lock/claim-period.ts'
import { LockedJob } from '../../src/lock/job.ts'
import {
  JOBS_VARIABLE,
  type ProcessRow,
  type ProcessTable,
  procTable,
  psTable,
} from '../../src/lock/process-table.ts'
import { FakeCache } from '../support/fake-cache.ts'

const HOUR = 3_600_000

describe('the processes of a job', () => {
  const row = (pid: number, parent: number, group: number, started = pid) => ({ pid, parent, group, started })
  const wrapper = row(10, 1, 5)
  const command = row(20, 10, 5)
  /** Returns the pids that each scan finds. Process 99 has the job's marks. */
  function scans(...lists: ProcessRow[][]): number[][] {
    let rows: ProcessRow[] = []
    const table: ProcessTable = { find: () => undefined, list: () => rows, isMarked: (pid) => pid === 99 }
    const job = new LockedJob({ id: 'id', socket: null, wrapper, command }, true, table)
    return lists.map((list) => {
      rows = list
      return job.scan().map(({ pid }) => pid)
    })
  }

  test("a job includes its descendants and marked processes, but no other process of the caller's group", () => {
    const neighbour = row(21, 1, 5)
    expect(scans([row(31, 30, 5), row(30, 20, 5), wrapper, command, neighbour, row(99, 1, 5)])).toEqual([
      [20, 30, 31, 99],
    ])
  })

  test('a job includes an orphan that was seen earlier, and an orphan in a process group that the job created', () => {
    expect(
      scans([command, row(30, 20, 5), row(40, 20, 40)], [row(30, 1, 5), row(41, 1, 40)], [row(42, 1, 40)]),
    ).toEqual([[20, 30, 40], [30, 41], [42]])
  })

  test('a job does not include an unrelated process that reuses a process or group id', () => {
    expect(scans([command, row(40, 20, 40)], [row(20, 1, 7, 500)], [row(40, 1, 40, 600)])).toEqual([
      [20, 40],
      [],
      [],
    ])
  })

  const lacks = {
    '/proc': process.platform !== 'linux',
    ps: spawnSync('ps', ['-p', String(process.pid)]).status !== 0,
  }
  test.for([
    ['/proc', procTable],
    ['ps', psTable],
  ] as const)(
    'the processes of a job are found through %s, and killed if they ignore SIGTERM',
    async ([source, openTable], { skip }) => {
      skip(lacks[source], `this system has no ${source}`)
      const table = openTable()
      const start = (id: string) => {
        const env = { ...process.env, [JOBS_VARIABLE]: `outer,${id}` }
        // The script ends with its input, should the test fail.
        return spawn('sh', ['-c', 'trap "" TERM; echo; read -r line'], { env })
      }
      const id = randomUUID()
      const [member, unrelated] = [start(id), start(randomUUID())]
      await Promise.all([member, unrelated].map(({ stdout }) => once(stdout, 'data')))
      const self = table.find(process.pid) as ProcessRow
      expect(self).toMatchObject({ pid: process.pid, parent: process.ppid })
      const job = new LockedJob({ id, socket: null, wrapper: self, command: null }, false, table)
      expect(job.scan().map(({ pid }) => pid)).toEqual([member.pid])
      await job.stop(100)
      await vi.waitFor(() => expect(member.signalCode).toBe('SIGKILL'), { timeout: 10_000 })
      unrelated.stdin.end('\n')
      expect(await once(unrelated, 'exit')).toEqual([0, null])
    },
  )

  test('a job includes a process in the middle of exec, when /proc shows no environment for it', async ({
    skip,
  }) => {
    skip(lacks['/proc'], 'this system has no /proc')
    const id = randomUUID()
    // The script ends with this process, should the test be killed.
    const env = {
      ...process.env,
      [JOBS_VARIABLE]: id,
      AGAIN: `kill -0 ${process.pid} && exec sh -c "$AGAIN"`,
    }
    const member = spawn('sh', ['-c', env.AGAIN], { env, stdio: 'ignore' })
    const table = procTable()
    const marks = { id, socket: null }
    const misses = Array.from({ length: 500 }).filter(() => !table.isMarked(member.pid as number, marks))
    member.kill('SIGKILL')
    await once(member, 'exit')
    expect(misses.length).toBe(0)
  })

  test('the process table skips an unrelated process after it has examined that process once', ({ skip }) => {
    skip(lacks['/proc'], 'this system has no /proc')
    const table = procTable()
    const { started } = table.find(process.pid) as ProcessRow
    const isListed = () => table.list(started)?.some(({ pid }) => pid === process.pid)
    expect(isListed()).toBe(true)
    expect(table.isMarked(process.pid, { id: randomUUID(), socket: null })).toBe(false)
    expect([isListed(), isListed()]).toEqual([false, false])
  })
})

describe('the period of lock --once', () => {
  const call = { timeout: 1_000, signal: new AbortController().signal }
  const earlier = { startedAt: 0, keptMs: 2 * HOUR }
  const claim = (cache: FakeCache, wallMs = HOUR) =>
    claimPeriod(cache, call, { name: 'job', periodMs: HOUR, wallMs })
  function startedAgo(clusterMs: number): FakeCache {
    const cache = new FakeCache()
    cache.entries.set('job:once', { value: earlier, version: 77, ttl: 2 * HOUR - clusterMs })
    return cache
  }

  test.each([
    ['the next run even if cron is a second early', HOUR - 1_000, HOUR - 1_000, true],
    ['no second run on a host whose clock is an hour late', 0, HOUR, false],
    ['no second run on a host whose clock is an hour ahead', HOUR, 1_000, false],
  ])('lock --once allows %s', async (_, wallMs, clusterMs, isDue) => {
    expect((await claim(startedAgo(clusterMs), wallMs)) !== null).toBe(isDue)
  })

  test("undoing the claim of a --once period restores the previous run's record, with its remaining time to live", async () => {
    const cache = startedAgo(HOUR)
    await (await claim(cache))?.undo()
    // The fake cache stores the time to live as `expiresAt`.
    expect(cache.entries.get('job:once')).toMatchObject({
      value: earlier,
      expiresAt: expect.closeTo(HOUR, -5),
    })
  })

  test('a --once period that cannot be recorded fails with an error that names the key', async () => {
    const cache = new FakeCache()
    vi.spyOn(cache, 'set').mockRejectedValue(
      new QuorateError('OVERLOADED', 'not-done', 'n1 answered OVERLOADED'),
    )
    await expect(claim(cache)).rejects.toMatchObject({
      code: 'OVERLOADED',
      outcome: 'not-done',
      message: expect.stringMatching(/command was not run.*job:once.*evict: false/),
    })
  })

  test('undoing the claim of a --once period does not overwrite the record of another host', async () => {
    const cache = new FakeCache()
    const first = await claim(cache)
    await cache.del('job:once')
    await claim(cache, 5)
    await first?.undo()
    expect(cache.entries.get('job:once')).toMatchObject({ value: { startedAt: 5 } })
  })
})
