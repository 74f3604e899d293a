// Runs seeds in worker processes, which isolates a simulation from the test runner and from runs that use another time zone.
import { type ChildProcess, fork } from 'node:child_process'
import { flushCompileCache } from 'node:module'
import type { SeedResult } from '../seed/run-seed.ts'
import { runSeedJob, type SeedJob } from './seed-job.ts'

/**
 * A run takes a few seconds of CPU, or up to ten minutes on a busy machine. A run that reaches this timeout is stuck in an infinite loop.
 */
const SEED_TIMEOUT_MS = 1_800_000

/** A program that is started with this flag must call `serveParent` to act as a worker. */
export const WORKER_FLAG = '--worker'

/** Process settings that must have no effect on the result of a run. */
export interface WorkerEnvironment {
  readonly environment: Readonly<Record<string, string>>
  readonly nodeFlags: readonly string[]
}

/**
 * Reduces V8's inlining budget to a third. Each seed has different hot code, so the saved compile time outweighs the cost of the extra
 * calls.
 */
const LESS_INLINING = '--max-inlined-bytecode-size-cumulative=300'

export const defaultEnvironment: WorkerEnvironment = {
  environment: { TZ: 'UTC' },
  // A run allocates many short-lived objects and frames. With a large semi-space, most die before the garbage collector has to copy them.
  nodeFlags: ['--max-semi-space-size=32', LESS_INLINING],
}
export const alternateEnvironment: WorkerEnvironment = {
  environment: { TZ: 'Asia/Kathmandu', LANG: 'tr_TR.UTF-8' },
  nodeFlags: ['--stack-size=1500', '--max-semi-space-size=1', LESS_INLINING],
}

/** The result of a seed, or the reason why its worker produced none. */
export type SeedReport =
  | { readonly seed: number; readonly result: SeedResult }
  | { readonly seed: number; readonly error: string }

/** Runs every seed once, `jobs` at a time, and calls `report` as each seed finishes. */
export async function runSeeds(
  program: string,
  seedJobs: readonly SeedJob[],
  jobs: number,
  workerEnvironment: WorkerEnvironment,
  report: (report: SeedReport) => void,
): Promise<void> {
  const waiting = [...seedJobs]
  const lane = async (): Promise<void> => {
    let worker: ChildProcess | null = null
    for (let job = waiting.shift(); job !== undefined; job = waiting.shift()) {
      worker ??= startWorker(program, workerEnvironment)
      const outcome = await runOne(worker, job)
      if ('error' in outcome) {
        worker.kill('SIGKILL')
        worker = null
      }
      report(outcome)
    }
    worker?.kill()
  }
  await Promise.all(Array.from({ length: Math.min(jobs, seedJobs.length) }, lane))
}

function startWorker(program: string, { environment, nodeFlags }: WorkerEnvironment): ChildProcess {
  return fork(program, [WORKER_FLAG], {
    // Node 26 can abort in a fast API call; `avoidFastApiCalls` in the server says why.
    execArgv: ['--no-turbo-fast-api-calls', ...nodeFlags],
    env: { ...process.env, ...environment },
    serialization: 'json',
  })
}

function runOne(worker: ChildProcess, job: SeedJob): Promise<SeedReport> {
  const { seed } = job
  return new Promise((resolve) => {
    const finish = (report: SeedReport): void => {
      clearTimeout(timer)
      worker.off('message', onMessage)
      worker.off('exit', onExit)
      resolve(report)
    }
    const onMessage = (result: SeedResult): void => finish({ seed, result })
    const onExit = (code: number | null, signal: string | null): void =>
      finish({ seed, error: `the worker process exited: ${signal ?? `exit code ${code}`}` })
    const timer = setTimeout(
      () => finish({ seed, error: `timed out after ${SEED_TIMEOUT_MS} ms` }),
      SEED_TIMEOUT_MS,
    )
    worker.on('message', onMessage)
    worker.on('exit', onExit)
    worker.send(job)
  })
}

/** Turns this process into a worker that runs each job from its parent and sends back the result. */
export function serveParent(): void {
  // Node would write its compile cache at the exit, but the parent kills its workers.
  flushCompileCache()
  // Exit with the parent, which is the only consumer of the results.
  process.on('disconnect', () => process.exit(1))
  process.on('message', (job: SeedJob) => void runSeedJob(job).then((result) => process.send?.(result)))
}
