// The simulator's command prints the faults of a seed, and repeats them from a file.
import { mkdtemp, rm, writeFile } from 'node:fs/promises'
import os from 'node:os'
import path from 'node:path'
import { expect, it } from 'vitest'
import { formatSchedule } from '../../../src/shared/nemesis/schedule.ts'
import { runBuilt } from '../../support/run-built.ts'
import { simulateBeforeAll } from '../../support/simulated-seeds.ts'

const seconds = 10
const time = ['--time', `${seconds}`]
const resultOf = simulateBeforeAll([{ seed: 6, seconds }])

it('a seed prints its schedule and a readable run, and replaying that schedule gives the same trace', async () => {
  const { traceHash, schedule } = resultOf(6)
  const text = formatSchedule(schedule)
  const directory = await mkdtemp(path.join(os.tmpdir(), 'quorate-schedule-'))
  try {
    const file = path.join(directory, 'six.schedule')
    await writeFile(file, text)
    const [printed, given] = await Promise.all([
      runBuilt('main-sim', '--seed', '6', '--print-schedule', ...time),
      runBuilt('main-sim', '--seed', '6', '--schedule', file, ...time),
    ])
    expect(printed).toEqual({ code: 0, output: text })
    expect(given.output).toContain('fault ')
    expect(given.output).toContain(`trace ${traceHash}\nseed 6: ok`)
    expect(given.code).toBe(0)
    await writeFile(file, '1.0 flood node=n1')
    const refused = await runBuilt('main-sim', '--seed', '6', '--schedule', file)
    expect(refused.code).toBe(2)
    expect(refused.output).toContain('line 1 of the schedule: unknown fault flood')
  } finally {
    await rm(directory, { recursive: true })
  }
}, 900_000)
