// The nightly tier: which jobs it runs, how it ends them, and what it prints.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, describe, expect, it } from 'vitest'
import { checkout } from '../../../src/real/install/package.ts'
import { readMutants } from '../../../src/shared/mutation/mutant-file.ts'
import { isInPart, parsePart } from '../../../src/shared/mutation/part.ts'
import {
  allJobs,
  logNameOf,
  MUTANT_PARTS,
  plannedJobs,
  seedJobs,
  seedOfNight,
} from '../../../src/shared/nightly/jobs.ts'
import { JOB_MS_MAX, runJob } from '../../../src/shared/nightly/run-job.ts'
import { describeSeeds, summarize } from '../../../src/shared/nightly/summary.ts'
import { workloadWeights } from '../../../src/shared/nightly/workload-weights.ts'
import { runs } from '../../../src/real/named-runs/named-runs.ts'
import { parseSimArguments } from '../../../src/simulator/command-line/arguments.ts'
import { workloads } from '../../../src/shared/workload/workloads.ts'

function firstJobs(count, only?) {
  const jobs = []
  for (const job of allJobs(plannedJobs(500, runs), { seed: 500, out: 'out', only }))
    if (jobs.push(job) === count) break
  return jobs
}

/** Returns the seeds on the command line of a job. */
const seedsOf = ({ script, args }) =>
  script === 'sim' ? parseSimArguments(args).seeds : [Number(args[args.indexOf('--seed') + 1])]

describe('workload weights', () => {
  it('the table of weights has a row for every workload, and no other row', () => {
    expect(Object.keys(workloadWeights).toSorted()).toEqual(workloads.map(({ name }) => name).toSorted())
  })

  it.each(workloads.map(({ name }) => name))('a round runs %s with as many seeds as its weight', (name) => {
    const jobs = seedJobs(500, 1, 'out').filter(({ args }) => args[args.indexOf('--workload') + 1] === name)
    expect(workloadWeights[name].weight).toBeGreaterThan(0)
    expect(jobs.flatMap(seedsOf)).toHaveLength(workloadWeights[name].weight)
  })

  it('the summary lists the seeds of each workload, without those of an interrupted job', () => {
    const [first, second, third] = firstJobs(3, ['seeds:tags'])
    const results = [
      { job: first, outcome: 'passed', logFile: '' },
      { job: second, outcome: 'failed', logFile: '' },
      { job: third, outcome: 'interrupted', logFile: '' },
    ] as const
    const seeds = [first, second].flatMap(seedsOf)
    expect(describeSeeds(results, firstJobs(2, ['seeds:tags', 'seeds:queues']))).toEqual([
      `seeds of tags: ${seeds.length} (${seeds[0]}..${seeds.at(-1)})`,
      'seeds of queues: 0',
    ])
  })
})

describe('planned jobs', () => {
  it('the nightly jobs cover the mutants, every named run except the foreign suites, and seeds that never repeat', () => {
    const jobs = firstJobs(200)
    const names = new Set(jobs.map(({ name }) => name))
    expect(
      runs.filter(({ name }) => !names.has(name) && !names.has(`bench:${name}`)).map(({ name }) => name),
    ).toEqual(['redis-suite', 'bullmq-suite'])
    expect(names).toContain('mutants')
    const seeds = jobs.flatMap((job) => (job.seeds === undefined ? [] : seedsOf(job)))
    expect(new Set(seeds).size).toBe(seeds.length)
    expect(jobs.find(({ name }) => name === 'kill').args).toEqual(['run', 'kill', '--seed', '500'])
  })

  it('the nightly jobs have unique names, and each job follows the mutants for some seed', () => {
    const { length } = plannedJobs(0, runs)
    expect(new Set(Array.from({ length }, (_, seed) => plannedJobs(seed, runs)[1].name)).size).toBe(
      length - 1,
    )
  })

  it('successive nights test each mutant once, whatever seeds they draw, and each part fits into a job', () => {
    const names = readMutants(path.join(checkout, 'packages/harness/mutants')).map(({ name }) => name)
    const parts = Array.from({ length: MUTANT_PARTS }, (_, day) => {
      const [{ args }] = plannedJobs(seedOfNight(500 + 7 * day ** 2, Date.UTC(2027, 0, 30 + day, 2)), runs)
      return names.filter((name) => isInPart(name, parsePart(args[args.indexOf('--part') + 1])))
    })
    expect(parts.flat().toSorted()).toEqual(names.toSorted())
    // A mutant takes about half of this time on two cores.
    for (const { length } of parts) expect(length * 9_000, 'raise MUTANT_PARTS').toBeLessThan(JOB_MS_MAX)
  })

  it.each(['0/4', '5/4', '2', ''])('"%s" is no part of the mutants', (text) => {
    expect(() => parsePart(text)).toThrow('must be like 2/4')
  })

  it('the job list ends after the selected jobs, unless the seeds job is selected', () => {
    expect(firstJobs(5, ['mutants']).map(({ name }) => name)).toEqual(['mutants'])
    expect(firstJobs(4, ['mutants', 'seeds:tags']).map(({ name }) => name)).toEqual([
      'seeds:tags',
      'seeds:tags',
      'mutants',
      'seeds:tags',
    ])
    expect(firstJobs(workloads.length, ['seeds'])).toEqual(seedJobs(500, 0, 'out').slice(0, workloads.length))
  })

  it('each repetition job sets an environment variable that its test file reads', () => {
    const repetitions = plannedJobs(1, runs).filter(
      ({ script, args }) => script === 'test' && args.length === 3,
    )
    expect(repetitions.length).toBeGreaterThan(0)
    for (const { args, environment } of repetitions) {
      const folder = path.join(checkout, 'packages', args[1].split(':')[0], 'test')
      const files = readdirSync(folder, { recursive: true, encoding: 'utf8' }).filter((file) =>
        `test/${file}`.startsWith(args[2]),
      )
      const source = files.map((file) => readFileSync(path.join(folder, file), 'utf8')).join('')
      expect(source).toContain(`process.env['${Object.keys(environment)[0]}']`)
    }
  })
})

describe('running a job', () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-nightly-'))
  const scripts = { exit: 'node exit.mjs', hang: 'node -e "setTimeout(() => {}, 600000)"' }
  writeFileSync(path.join(directory, 'package.json'), JSON.stringify({ scripts }))
  writeFileSync(
    path.join(directory, 'exit.mjs'),
    'console.log("seed", process.env.SEED); process.exit(+process.argv[2])',
  )
  afterAll(() => rmSync(directory, { recursive: true }))

  it.concurrent.for([
    ['0', 'passed'],
    ['1', 'failed'],
    ['77', 'unavailable'],
  ])('a job that exits with %s has the outcome %s, and its output is kept', async ([code, outcome]) => {
    const logFile = path.join(directory, `${code}.log`)
    const job = { name: 'exit', script: 'exit', args: [code], environment: { SEED: 7 } }
    expect(await runJob(job, { directory, logFile, remainingMs: 60_000 })).toBe(outcome)
    expect(readFileSync(logFile, 'utf8')).toContain('seed 7\n')
  })

  it.concurrent.for([
    { outcome: 'interrupted', remainingMs: 50 },
    { outcome: 'hung', remainingMs: 60_000, jobMsMax: 50 },
  ])(
    'a job that never ends has the outcome $outcome, depending on which time limit stops it',
    async ({ outcome, ...limits }) => {
      const logFile = path.join(directory, `${outcome}.log`)
      expect(
        await runJob({ name: 'hang', script: 'hang', args: [] }, { directory, logFile, ...limits }),
      ).toBe(outcome)
      expect(existsSync(logFile)).toBe(true)
    },
  )
})

describe('the summary', () => {
  const result = (name, outcome) => ({
    job: { name, script: 'test', args: ['--project', '*:unit'], environment: { PROPERTY_SEED: 9 } },
    outcome,
    logFile: `${name}.log`,
  })

  it('the nightly summary shows how to repeat a failure, and which jobs did not run', () => {
    const results = [
      result('a', 'passed'),
      result('b', 'failed'),
      result('c', 'unavailable'),
      result('d', 'interrupted'),
    ]
    expect(summarize(results, ['a', 'b', 'c', 'd', 'e'])).toEqual({
      isOk: false,
      lines: [
        'NOT TESTED HERE: c; c.log says why',
        'LEFT OUT for lack of time: --only d,e',
        'FAILED: b; its output is in b.log. To repeat it:',
        "  PROPERTY_SEED=9 npm run test -- --project '*:unit'",
        'verdict: failed; 1 passed, 1 failed, 2 left out for lack of time, 1 not tested here (c)',
      ],
    })
  })

  it.each([
    [['a'], [], true, 'ok; 1 passed, 0 failed'],
    [['a'], ['suite'], true, 'partial; 1 passed, 0 failed, 1 not tested here (suite)'],
    [['a', 'b'], [], false, 'incomplete; 1 passed, 0 failed, 1 left out for lack of time'],
  ])('the verdict says what a night has left out of %j and %j', (wanted, foreign, isOk, verdict) => {
    const summary = summarize([result('a', 'passed'), result('a', 'interrupted')], wanted, foreign)
    expect([summary.isOk, summary.lines.at(-1)]).toEqual([isOk, `verdict: ${verdict}`])
  })

  it.each([
    [['passed', 'interrupted'], true],
    [['passed', 'hung'], false],
    [['interrupted'], false],
  ])('a nightly run with the outcomes %j is ok: %s', (outcomes, isOk) => {
    expect(
      summarize(
        outcomes.map((outcome) => result(outcome, outcome)),
        [],
      ).isOk,
    ).toBe(isOk)
  })
})

it('no log has a character in its name that upload-artifact refuses', () => {
  const names = [...seedJobs(500, 0, 'out'), ...plannedJobs(500, runs)].map((job) => logNameOf(job, 7))
  expect(names).toContain('7-seeds-tags.log')
  expect(names.filter((name) => /["*:<>?|\r\n/\\]/.test(name))).toEqual([])
})
