// The CPU time of other processes, from /proc.
import { readFileSync } from 'node:fs'

/** The indexes of `utime` and `stime` in /proc/PID/stat, relative to the third field (see proc(5)). */
const USER_TIME = 11
const KERNEL_TIME = 12
/** `USER_HZ` is 100 on every architecture that Node supports. */
const TICK_MS = 10

/**
 * Returns the total CPU time that these processes have used since they started.
 * @throws if a process is not running, or if the system has no /proc.
 */
export function cpuMsOf(pids: readonly number[]): number {
  return TICK_MS * pids.reduce((sum, pid) => sum + ticksOf(pid), 0)
}

function ticksOf(pid: number): number {
  const stat = readFileSync(`/proc/${pid}/stat`, 'utf8')
  // Skip past the second field, a name in parentheses that may contain any character.
  const fields = stat.slice(stat.lastIndexOf(')') + 2).split(' ')
  return Number(fields[USER_TIME]) + Number(fields[KERNEL_TIME])
}
