// Measures calls beyond the ordinary limits: their time beside Redis, the nodes' memory, and how long they hold up other shards.
//
// The run fails if a measured step fails, or if a call that exceeds a limit fails without naming that limit.
//
// Just after a restart, BullMQ's `drain()` takes longer, which `--restart` measures.
import { JobBacklog, checkRun, count, type NamedRun, optional, text, toggle } from '@quorate/harness'
import { Redis } from 'ioredis'
import { thisBuild } from '../../quorate/build.ts'
import { QuorateSystem } from '../../systems/quorate.ts'
import { redisPackages, RedisSystem, syncFlags } from '../../systems/redis.ts'
import { MIB, withClient } from '../../systems/system.ts'
import { MemoryPeak } from '../full/memory-peak.ts'
import { choose } from '../list-flags.ts'
import { probe } from '../near/clients.ts'
import { ResultTable } from '../result-table.ts'
import { callsBeyondLimits } from './beyond-limits.ts'
import { inContainer } from './container.ts'
import { checkRefusals } from './refusals.ts'
import { type Step, type StepContext, steps } from './steps.ts'

const HEADER = ['step', 'ms', 'Redis ms', 'other shard max ms', 'peak MiB', 'elections', 'remark']
/** The hash tag of the Redis port's database 0. */
const DATABASE_TAG = '{16}'
const PROBE_PAUSE_MS = 10
const ALL_BEYOND = 'beyond'
const NAMES = [...Object.keys(steps), ALL_BEYOND, ...Object.keys(callsBeyondLimits)]

type JobSizes = Pick<StepContext, 'jobs' | 'jobBytes'>

interface MeasureOptions extends JobSizes {
  readonly restart: boolean
  readonly container: number | undefined
}

export const largeCalls: NamedRun = checkRun({
  name: 'large-calls',
  about:
    'measure large writes, large replies and the removal of a backlog of jobs beside Redis, and exceed each limit',
  flags: {
    only: text('comma-separated steps', [...Object.keys(steps), ALL_BEYOND].join()),
    jobs: count('jobs in the backlog', 40_000),
    jobBytes: count('size of each job', 100),
    restart: toggle('restart the nodes before each call'),
    container: optional(count('memory limit of each node in MiB; the run fails if a node exceeds it', 512)),
  },
  packages: redisPackages,
  check: async ({ only, ...options }, directory) => {
    const names = choose('--only', only, NAMES)
    const chosen = Object.entries(steps).filter(([name]) => names.includes(name))
    const beyond = Object.entries(callsBeyondLimits).filter(
      ([name]) => names.includes(name) || names.includes(ALL_BEYOND),
    )
    return [
      ...(chosen.length === 0 ? [] : await measure(chosen, options, directory)),
      ...(beyond.length === 0 ? [] : await checkRefusals(beyond, options.container, directory)),
    ]
  },
})

/** Returns the failures. */
async function measure(
  chosen: readonly (readonly [name: string, step: Step])[],
  { restart, container, ...sizes }: MeasureOptions,
  directory: string,
): Promise<string[]> {
  const nodes = await QuorateSystem.createCache({
    build: thisBuild(),
    directory,
    nodes: 3,
    maxBytes: 4_096 * MIB,
  })
  const redis = await RedisSystem.start('redis', directory, { flags: syncFlags })
  const options = inContainer(container, directory)
  const table = new ResultTable(HEADER)
  const failures: string[] = []
  try {
    await nodes.startNodes(options)
    for (const [name, step] of chosen) {
      const redisMs = await inEmptyDatabase(redis.redisAddress, sizes, async (context) => {
        await step.prepare?.(context)
        return (await timed(step, context)).ms
      })
      await inEmptyDatabase(nodes.redisAddress, sizes, async (context) => {
        await step.prepare?.(context)
        if (restart) await nodes.stop().then(() => nodes.startNodes(options))
        const { ms, remark, otherMs, peakBytes, elections } = await observe(nodes, step, context)
        table.add(name, ms, redisMs, otherMs, peakBytes / MIB, elections, remark)
        if (Number.isNaN(ms)) failures.push(`${name}: ${remark}`)
        if (peakBytes > (container ?? Infinity) * MIB)
          failures.push(`${name}: a node exceeded its memory limit`)
      })
    }
  } finally {
    await Promise.all([nodes.kill(), redis.kill()])
  }
  table.print('three nodes, --max-bytes 4GiB')
  return failures
}

async function inEmptyDatabase<Result>(
  address: string,
  sizes: JobSizes,
  work: (context: StepContext) => Promise<Result>,
): Promise<Result> {
  const options = { host: '127.0.0.1', port: Number(address.slice(address.lastIndexOf(':') + 1)), db: 0 }
  const connect = (): Redis => new Redis({ ...options, maxRetriesPerRequest: null }).on('error', () => {})
  const redis = connect()
  await redis.flushdb()
  const backlog = new JobBacklog(options)
  try {
    return await work({ redis, connect, backlog, ...sizes })
  } finally {
    backlog.close()
    redis.disconnect()
  }
}

/** A failed step has no time, and its error is the remark. */
async function timed(step: Step, context: StepContext): Promise<{ ms: number; remark: string }> {
  await context.backlog.count()
  const startedAtMs = performance.now()
  try {
    const remark = (await step.run(context)) ?? ''
    return { ms: performance.now() - startedAtMs, remark }
  } catch (error) {
    return { ms: Number.NaN, remark: String(error) }
  }
}

interface Observation extends Awaited<ReturnType<typeof timed>> {
  readonly otherMs: number
  readonly peakBytes: number
  readonly elections: number
}

function observe(nodes: QuorateSystem, step: Step, context: StepContext): Promise<Observation> {
  return withClient(nodes, async (other) => {
    const key = await nodes.keyOfOtherShard(DATABASE_TAG)
    await other.write(key, Buffer.of(0))
    const before = await nodes.counters()
    const peak = new MemoryPeak(nodes.machines)
    const ended = new AbortController()
    const running = timed(step, context).finally(() => ended.abort())
    // These writes include the time for which this process is busy with the measured call.
    const otherMs = Math.max(
      ...(await probe(() => other.write(key, Buffer.of(0)), ended.signal, PROBE_PAUSE_MS)),
    )
    peak.stop()
    const elections = (await nodes.counters()).elections - before.elections
    return { ...(await running), otherMs, peakBytes: peak.take(), elections }
  })
}
