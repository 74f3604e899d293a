// Times the public calls, each family of Redis commands, each adapter and each command that moves data, in turns with one Redis that
// syncs each write and with another build (docs/contributing/performance.md, "Breadth").
//
// The run fails if a call of this build or of Redis fails, or has not done its work. The other build may lack a call, and then has no figure.
import assert from 'node:assert/strict'
import {
  amount,
  checkRun,
  count,
  HarnessUsageError,
  type NamedRun,
  optional,
  printLine,
  progress,
  redis,
  text,
} from '@quorate/harness'
import { backgroundCpuLoad } from '../../host.ts'
import { type Build, thisBuild } from '../../quorate/build.ts'
import { DEFAULT_SHARDS, startCluster } from '../../systems/quorate.ts'
import { RedisSystem, syncFlags } from '../../systems/redis.ts'
import { newFolder } from '../../systems/system.ts'
import { besideFlag, otherBuild } from '../full/subjects.ts'
import { adapterJobs } from './adapter-jobs.ts'
import { clientJobs } from './client-jobs.ts'
import { collectionJobs } from './collection-jobs.ts'
import { commandJobs } from './command-jobs.ts'
import { coordinationJobs } from './coordination-jobs.ts'
import { INPUT_NAMES } from './inputs.ts'
import type { Job } from './job.ts'
import { withRedisCounterpart } from './redis-counterparts.ts'
import { redisJobs } from './redis-jobs.ts'
import { type Cell, cpuTable, markdownTable, type SideName, worstGaps } from './results.ts'
import { Subject } from './subject.ts'
import { timeTurn } from './turns.ts'

/** The `--memory` of the nodes that get the cold inputs. */
const COLD_MEMORY = '1MiB'

export const breadthJobs: readonly Job[] = [
  ...[...clientJobs, ...coordinationJobs].map(withRedisCounterpart),
  ...collectionJobs,
  ...redisJobs,
  ...adapterJobs,
  ...commandJobs,
]

interface Side {
  readonly name: SideName
  readonly warm: Subject
  /** Absent for Redis, which never reads its disk, and if no job has a cold input. */
  readonly cold?: Subject | undefined
  /** The cluster for a job that needs one of its own. */
  readonly alone?: Subject | undefined
}

export const breadth: NamedRun = checkRun({
  name: 'breadth',
  about: 'time every call, Redis family, adapter and bulk command against the plain call that does as much',
  flags: {
    beside: besideFlag,
    only: optional(text('a regular expression for the names of the jobs; their yardsticks run too')),
    rounds: count('rounds over all jobs, after one that is not counted; medians are reported', 3),
    seconds: amount('length of one turn of a job on one system', 0.1),
  },
  packages: { ...redis.packages },
  check: async ({ beside, only, rounds, seconds }, directory) => {
    const cells = cellsOf(only)
    const builds = new Map<SideName, Build>([['this build', thisBuild()]])
    if (beside !== undefined) builds.set('other build', otherBuild(beside))
    const background = await backgroundCpuLoad()
    if (background !== null) printLine(`background CPU load at the start: ${Math.round(background * 100)} %`)
    const subjects: Subject[] = []
    const violations: string[] = []
    try {
      const sides = await startSides(builds, cells, directory, subjects)
      for (let round = 0; round <= rounds; round += 1) {
        progress(round === 0 ? 'filling and warming up' : `round ${round}`)
        for (const cell of cells)
          for (const side of round % 2 === 0 ? sides : sides.toReversed())
            violations.push(...(await takeTurn(cell, side, round, 1_000 * seconds)))
      }
    } finally {
      await Promise.all(subjects.map((subject) => subject.close()))
    }
    const hasOther = beside !== undefined
    printLine(`\nCPU time of a call\n${cpuTable(cells, cells, hasOther)}`)
    printLine('\nCalls a second, and in parentheses their multiple of the yardstick\n')
    printLine(markdownTable(cells, hasOther ? ['Redis', 'other build'] : ['Redis']))
    printLine(`\nThe worst gaps\n${cpuTable(worstGaps(cells), cells, hasOther)}\n`)
    return violations
  },
})

function cellsOf(only: string = ''): Cell[] {
  const pattern = patternOf(only)
  const wanted = breadthJobs.filter(({ name }) => pattern.test(name))
  if (wanted.length === 0) throw new HarnessUsageError(`--only: no job matches ${only}`)
  const names = new Set(wanted.flatMap(({ name, yardstick }) => [name, ...yardstick]))
  return breadthJobs
    .filter(({ name }) => names.has(name))
    .flatMap((job) =>
      INPUT_NAMES.filter((input) => input in job.inputs).map((input) => ({ job, input, costs: new Map() })),
    )
}

function patternOf(only: string): RegExp {
  try {
    return new RegExp(only)
  } catch {
    throw new HarnessUsageError(`--only: ${only} is not a regular expression`)
  }
}

/** Adds each subject to `started` at once, so that the caller can close it after a later start has failed. */
async function startSides(
  builds: ReadonlyMap<SideName, Build>,
  cells: readonly Cell[],
  directory: string,
  started: Subject[],
): Promise<Side[]> {
  const server = await RedisSystem.start('redis', directory, { flags: syncFlags })
  const add = (system: Subject['system']): Subject => {
    const subject = new Subject(system, newFolder(directory, 'files'), server.redisAddress)
    started.push(subject)
    return subject
  }
  const sides: Side[] = [{ name: 'Redis', warm: add(server) }]
  const hasCold = cells.some(({ input }) => input === 'cold')
  for (const [name, build] of builds) {
    const plan = { build, directory, shards: DEFAULT_SHARDS, ports: ['redis', 'http'] } as const
    const warm = add(await startCluster(plan))
    const cold = hasCold ? add(await startCluster({ ...plan, flags: { memory: COLD_MEMORY } })) : undefined
    const alone = cells.some(({ job }) => job.isAlone) ? add(await startCluster(plan)) : undefined
    sides.push({ name, warm, cold, alone })
  }
  return sides
}

/** Round 0 only fills and warms up. A side that fails loses its figures for the cell, and gets no further turn. Returns the violations. */
async function takeTurn(cell: Cell, side: Side, round: number, turnMs: number): Promise<string[]> {
  const { job, input, costs } = cell
  const start = side.name === 'Redis' ? job.onRedis : job.start
  const subject = input === 'cold' ? side.cold : job.isAlone ? side.alone : side.warm
  const earlier = round === 0 ? [] : costs.get(side.name)
  if (start === undefined || subject === undefined || earlier === undefined) return []
  try {
    const given = job.inputs[input] ?? assert.fail('no such input')
    const turn = await start(subject, given)
    // A changed entry stays in memory until its checkpoint, however little memory the node has for entries.
    if (input === 'cold' && round > 0) await subject.cluster.checkpointed()
    const cost = await timeTurn(turn, subject, given, turnMs)
    costs.set(side.name, round === 0 ? [] : [...earlier, cost])
    return []
  } catch (error) {
    costs.delete(side.name)
    const failure = `${job.name}, ${input}, on ${side.name}: ${String(error)}`
    progress(`no figure for ${failure}`)
    return side.name === 'other build' ? [] : [failure]
  }
}
