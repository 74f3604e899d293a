// Worker processes that run seeds: a simulation shares its process neither with a test runner nor with runs in another time zone.
import { type ChildProcess, fork } from 'node:child_process'
import type { SeedResult } from '../simulation/run-seed.ts'
import { runSeedJob, type SeedJob } from './seed-job.ts'

/** A run takes a few seconds of a core, or ten minutes on a busy machine. One that takes this long computes for ever. */
const SEED_TIMEOUT_MS = 1_800_000

/** A program that is started with this flag calls `serveParent`. */
export const WORKER_FLAG = '--worker'

/** Surroundings that must not change a run. */
export interface WorkerEnvironment {
  readonly environment: Readonly<Record<string, string>>
  readonly nodeFlags: readonly string[]
}

/**
 * Each seed makes other code hot. With a third of the usual inlining, less time goes into compiling, which saves more than the
 * remaining calls cost.
 */
const LESS_INLINING = '--max-inlined-bytecode-size-cumulative=300'

export const defaultEnvironment: WorkerEnvironment = {
  environment: { TZ: 'UTC' },
  // A run makes many short-lived objects and frames. In so much room most of them die before the garbage collector copies them.
  nodeFlags: ['--max-semi-space-size=32', LESS_INLINING],
}
export const alternateEnvironment: WorkerEnvironment = {
  environment: { TZ: 'Asia/Kathmandu', LANG: 'tr_TR.UTF-8' },
  nodeFlags: ['--stack-size=1500', '--max-semi-space-size=1', LESS_INLINING],
}

/** The result of a seed, or why its process gave none. */
export type SeedReport =
  | { readonly seed: number; readonly result: SeedResult }
  | { readonly seed: number; readonly error: string }

/** Runs every seed once, `jobs` at a time. Reports each when it ends. */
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
    execArgv: [...nodeFlags],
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

/** Makes this process a worker: it answers each order of its parent with the result. */
export function serveParent(): void {
  // A worker ends with its parent, as nobody else wants its results.
  process.on('disconnect', () => process.exit(1))
  process.on('message', (job: SeedJob) => void runSeedJob(job).then((result) => process.send?.(result)))
}
