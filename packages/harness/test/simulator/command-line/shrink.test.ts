import * as fc from 'fast-check'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { describe, expect, it } from 'vitest'
import type { Violation } from '../../../src/shared/check/violation.ts'
import { parseSchedule } from '../../../src/shared/nemesis/schedule.ts'
import { parseSimArguments, replayCommand } from '../../../src/simulator/command-line/arguments.ts'
import type { SeedJob } from '../../../src/simulator/command-line/seed-job.ts'
import { shrinkFaults, shrinkSeed } from '../../../src/simulator/command-line/shrink.ts'
import type { SeedResult } from '../../../src/simulator/seed/run-seed.ts'

const RUNS_MAX = 1_000

describe('shrinking a failing run', () => {
  it('shrinking keeps exactly the faults that the failure needs', async () => {
    await fc.assert(
      fc.property(fc.uniqueArray(fc.nat(40), { maxLength: 20 }), fc.nat(), async (numbers, mask) => {
        const faults = numbers.toSorted((left, right) => left - right)
        const needed = faults.filter((_, at) => (mask & (1 << (at % 8))) !== 0).slice(0, 3)
        const fails = async (only: readonly number[]): Promise<boolean> =>
          needed.every((one) => only.includes(one))
        expect((await shrinkFaults(faults, fails, RUNS_MAX)).faults).toEqual(needed)
      }),
    )
  })

  it('shrinking stops at its limit of runs, with a schedule that still fails', async () => {
    const faults = Array.from({ length: 30 }, (_, at) => at)
    const tried: (readonly number[])[] = []
    const { faults: left, runs } = await shrinkFaults(
      faults,
      async (only) => {
        tried.push(only)
        return only.includes(3) && only.includes(29)
      },
      7,
    )
    expect(runs).toBe(7)
    expect(tried).toHaveLength(7)
    expect(left).toContain(3)
    expect(left).toContain(29)
  })
})

const broken: Violation = { checker: 'durable', message: 'on the disks of <nobody>', operations: [] }
const schedule = parseSchedule(
  '1.0 pause node=n1 for=10\n2.0 crash nodes=n2 for=10 back=1\n3.0 wipe node=n3 for=9 power=no back=1\n',
)

function resultOf(given: SeedResult['schedule'], violations: readonly Violation[]): SeedResult {
  return {
    seed: 7,
    plan: {
      nodes: 3,
      spares: 0,
      shards: 1,
      clients: 1,
      settings: {},
      maxBytes: 0,
      faults: ['crash'],
      faultPauseMsMean: 1,
      climate: { delayMsMean: 1, loss: 0, duplication: 0, overtakingMs: 0 },
      durationMs: 1,
    },
    violations,
    evictions: 0,
    scanned: 0,
    workloads: {},
    traceHash: '',
    events: 0,
    simulatedMs: 0,
    cpuMs: 0,
    counts: { ok: 0, fail: 0, info: 0 },
    tally: {},
    relaxed: { lease: 0, fromMemory: 0, stale: 0, dated: 0 },
    barrierWaits: 0,
    loadFromMs: 0,
    history: [],
    faults: {},
    hashesCompared: 0,
    durableJudged: 0,
    slotsMoved: 0,
    crashPoints: {},
    schedule: given,
  }
}

describe('a failing seed', () => {
  it('shrinking a failing seed writes a schedule that fails for the same reason, and a page of that run', async () => {
    const out = mkdtempSync(path.join(os.tmpdir(), 'quorate-shrink-'))
    // The crash breaks the run; without the pause it fails for another reason.
    const judge = ({ schedule: text = '' }: SeedJob): SeedResult => {
      const given = parseSchedule(text)
      const kinds = given.map(({ kind }) => kind)
      const checker = kinds.includes('pause') ? 'durable' : 'floor'
      return resultOf(given, kinds.includes('crash') ? [{ ...broken, checker }] : [])
    }
    const printed: string[] = []
    try {
      await shrinkSeed(resultOf(schedule, [broken]), {
        job: { seed: 7, shards: 2 },
        out,
        print: (line) => printed.push(line),
        run: async (order) => judge(order),
        watch: async (order, { sink, message }) => {
          sink?.({ timeMs: 5, process: 'n1', text: 'CRASH' })
          message?.({ timeMs: 6, from: 'n1', to: 'n2', group: 2, text: 'vote? t3' })
          return judge(order)
        },
      })
      const text = readFileSync(path.join(out, 'seed-7.schedule'), 'utf8')
      expect(text).toContain('--shards 2 --seed 7 --schedule')
      expect(parseSchedule(text)).toEqual(schedule.slice(0, 2))
      expect(readFileSync(path.join(out, 'seed-7.html'), 'utf8')).toContain('g2 vote? t3')
      expect(printed[0]).toMatch(/^seed 7 still fails with 2 of its 3 faults \(\d+ runs\):$/)
    } finally {
      rmSync(out, { recursive: true })
    }
  })
})

describe('the flags of the simulator', () => {
  it('the command that replays a seed includes all simulator flags', () => {
    const flags =
      '--time 10 --shards 2 --cache --moves --plans --slot-moves --near --prefix-token on --database 0 --old on --faults disk-full,members --workload a,b --seed 7'
    const { common } = parseSimArguments(flags.split(' '))
    expect(replayCommand({ ...common, seed: 7 })).toBe(`node packages/harness/src/main-sim.ts ${flags}`)
  })

  it.each([
    ['--seed 7 --shrink 7', 'specify exactly one of'],
    ['', 'specify exactly one of'],
    ['--seeds 1..3 --schedule a', '--schedule requires'],
    ['--seeds 1..3 --print-schedule', '--print-schedule requires'],
    ['--shrink 0', 'positive integer'],
    ['--seed 7 --faults members,full', '--faults full: expected one of'],
    ['--seeds 3..1', 'such as 1..300'],
    ['--seed 7 --database 32', 'from 0 to 31'],
    ['--seed 7 --prefix-token yes', 'on or off'],
  ])('the simulator refuses the flags "%s"', (flags, reason) => {
    expect(() => parseSimArguments(flags.split(' ').filter((flag) => flag !== ''))).toThrow(reason)
  })
})
