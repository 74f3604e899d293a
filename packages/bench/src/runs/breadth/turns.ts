// Times one turn of a job.
import assert from 'node:assert/strict'
import { existsSync, readdirSync, readFileSync } from 'node:fs'
import process from 'node:process'
import { sum } from '../../measurement.ts'
import { pidsOf } from '../../systems/system.ts'
import type { Input } from './inputs.ts'
import type { Turn } from './job.ts'
import type { Subject } from './subject.ts'

/** What one call costs. The CPU times are NaN outside Linux. */
export interface CallCost {
  /** The length of the turn divided by its calls, which is the inverse of the rate. */
  readonly elapsedUs: number
  /** The CPU time of this process and of the commands that it has run. */
  readonly clientCpuUs: number
  readonly serverCpuUs: number
}

const TICK_US = 10_000
/** The places of `cutime` and `cstime` in /proc/self/stat, counted from the field after the name. */
const CHILD_TIMES = [13, 15] as const
const hasProc = existsSync('/proc/self/schedstat')

/** Rejects if a call fails or has not done its work, once all callers have stopped. */
export async function timeTurn(
  turn: Turn,
  subject: Subject,
  input: Input,
  turnMs: number,
): Promise<CallCost> {
  const pids = pidsOf(subject.system)
  const [serversBeforeUs, clientBeforeUs, startedAtMs] = [serverCpuUs(pids), clientCpuUs(), performance.now()]
  let calls = 0
  const repeat = async (caller: number): Promise<void> => {
    while (calls < turn.callsMax) {
      calls += 1
      if (!(await turn.call(caller))) assert.fail('a call has not done its work')
      if (performance.now() - startedAtMs >= turnMs) return
    }
  }
  const callers = await Promise.allSettled(Array.from({ length: input.callers }, (_, at) => repeat(at)))
  const cost = {
    elapsedUs: (1_000 * (performance.now() - startedAtMs)) / calls,
    clientCpuUs: (clientCpuUs() - clientBeforeUs) / calls,
    serverCpuUs: (serverCpuUs(pids) - serversBeforeUs) / calls,
  }
  for (const outcome of [...callers, ...(await Promise.allSettled([turn.end()]))])
    if (outcome.status === 'rejected') throw outcome.reason
  return cost
}

function clientCpuUs(): number {
  if (!hasProc) return Number.NaN
  const { user, system } = process.cpuUsage()
  const stat = readFileSync('/proc/self/stat', 'utf8')
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return user + system + TICK_US * sum(fields.slice(...CHILD_TIMES).map(Number))
}

/** Adds up the nanoseconds of each thread, because the ticks of a whole process are too coarse for a short turn. */
function serverCpuUs(pids: readonly number[]): number {
  if (!hasProc) return Number.NaN
  const files = pids.flatMap((pid) =>
    readdirSync(`/proc/${pid}/task`).map((thread) => `/proc/${pid}/task/${thread}/schedstat`),
  )
  return sum(files.map((file) => Number.parseInt(readFileSync(file, 'utf8'), 10))) / 1_000
}
