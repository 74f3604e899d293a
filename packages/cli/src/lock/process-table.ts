// Lists the processes of this machine: from /proc on Linux, and with `ps` on other Unix systems.
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import process from 'node:process'

export interface ProcessRow {
  readonly pid: number
  readonly parent: number
  /** The process group. */
  readonly group: number
  /** The start time, in a unit specific to the `ProcessTable`. It distinguishes a process from a later one that reuses its pid. */
  readonly started: number
}

/** Markers that every process inherits from the job's command. They identify it even after all its ancestors have exited. */
export interface JobMarkers {
  /** A random id, stored in the environment variable named by `JOBS_VARIABLE`. */
  readonly id: string
  /** An inherited socket, or null on platforms where the command does not get one. */
  readonly socket: { readonly fd: number; readonly inode: number } | null
}

/** Holds the comma-separated ids of all jobs that a process belongs to. There can be several, because locks can be nested. */
export const JOBS_VARIABLE = 'QUORATE_LOCK_JOBS'

export interface ProcessTable {
  /** Looks up one process, even if it is a zombie. */
  find(pid: number): ProcessRow | undefined
  /**
   * Returns the running processes that started at or after `since`, or null if the OS cannot list them. Processes for which `isMarked` has
   * returned false may be omitted.
   */
  list(since: number): readonly ProcessRow[] | null
  /** `pid` must come from the most recent call to `list`. */
  isMarked(pid: number, marks: JobMarkers): boolean
}

export const openProcessTable = (): ProcessTable =>
  process.platform === 'linux' && existsSync('/proc/self/stat') ? procTable() : psTable()

/** How long to wait for a process that is in the middle of execve(2). This wait blocks lock renewals. */
const EXEC_WAIT_MS = 500

export function procTable(): ProcessTable {
  // Cache the pids that are too old or unmarked, because a busy host has thousands of them and the list is read every second.
  let unrelatedPids = new Set<string>()
  // Sandboxes such as gVisor hide memory addresses, which would make every process appear to be in the middle of an exec.
  const showsExec = readStat('self')?.isInExec === false
  return {
    find: (pid) => readStat(String(pid)),
    list(since) {
      const known = unrelatedPids
      unrelatedPids = new Set()
      return readdirSync('/proc').flatMap((name) => {
        const row = known.has(name) || !/^\d+$/.test(name) ? undefined : readStat(name)
        if (known.has(name) || (row !== undefined && row.started < since)) unrelatedPids.add(name)
        return row === undefined || row.hasEnded || row.started < since ? [] : [row]
      })
    },
    isMarked(pid, marks) {
      // The environment reads as empty during execve(2), so trust a missing marker only if the process did not exec during the check.
      const deadline = performance.now() + EXEC_WAIT_MS
      do {
        const before = readStat(String(pid))
        if (hasMark(pid, marks)) return true
        if (before === undefined) return false
        if (!(showsExec && before.isInExec) && before.addresses === readStat(String(pid))?.addresses) {
          unrelatedPids.add(String(pid))
          return false
        }
        Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 1)
      } while (performance.now() < deadline)
      return false
    },
  }
}

const hasMark = (pid: number, { id, socket }: JobMarkers): boolean =>
  (socket !== null &&
    attempt(() => readlinkSync(`/proc/${pid}/fd/${socket.fd}`)) === `socket:[${socket.inode}]`) ||
  hasId(attempt(() => readFileSync(`/proc/${pid}/environ`, 'latin1')) ?? '', id)

interface Stat extends ProcessRow {
  readonly hasEnded: boolean
  /** The process is in the middle of an exec: it has a new address space, but no code is mapped yet. */
  readonly isInExec: boolean
  /** The code and stack addresses, which Linux chooses anew on each exec. */
  readonly addresses: string
}

/** Reads fields 3 to 28 of proc_pid_stat(5). They follow the program's name, which may contain spaces and parentheses. */
function readStat(pid: string): Stat | undefined {
  const text = attempt(() => readFileSync(`/proc/${pid}/stat`, 'latin1'))
  if (text === undefined) return undefined
  const fields = text.slice(text.lastIndexOf(')') + 2).split(' ')
  return {
    pid: Number(pid),
    parent: Number(fields[1]),
    group: Number(fields[2]),
    started: Number(fields[19]),
    // A process whose main thread has exited appears as a zombie while its other threads are still running, so check the thread count too.
    hasEnded: /[ZX]/.test(fields[0] ?? '') && Number(fields[17]) <= 1,
    isInExec: fields[20] !== '0' && fields[23] === '0',
    addresses: fields.slice(23, 26).join(),
  }
}

export function psTable(): ProcessTable {
  let commandLines = new Map<number, string>()
  return {
    find: (pid) => runPs('-p', String(pid))?.[0]?.row,
    list(since) {
      // The `e` flag makes `ps` append each process's environment to its command line.
      const lines = runPs('axeww')?.filter(({ row, state }) => row.started >= since && !state.startsWith('Z'))
      commandLines = new Map(lines?.map(({ row, command }) => [row.pid, command]))
      return lines?.map(({ row }) => row) ?? null
    },
    isMarked: (pid, { id }) => hasId(commandLines.get(pid) ?? '', id),
  }
}

function runPs(...selection: string[]): { row: ProcessRow; state: string; command: string }[] | undefined {
  if (process.platform === 'win32') return undefined
  const columns = ['pid', 'ppid', 'pgid', 'stat', 'lstart', 'command'].flatMap((name) => ['-o', `${name}=`])
  const { status, stdout } = spawnSync('ps', [...selection, ...columns], {
    encoding: 'latin1',
    env: { PATH: '/bin:/usr/bin', LC_ALL: 'C', TZ: 'UTC' },
    maxBuffer: Infinity,
  })
  if (status !== 0) return undefined
  return [...stdout.matchAll(/^ *(\d+) +(\d+) +(\d+) +(\S+) +(\w+ \w+ +\d+ [\d:]+ \d+) (.*)$/gm)].map(
    ([, pid, parent, group, state = '', start, command = '']) => ({
      row: {
        pid: Number(pid),
        parent: Number(parent),
        group: Number(group),
        started: Date.parse(`${start} UTC`),
      },
      state,
      command,
    }),
  )
}

const hasId = (environment: string, id: string): boolean =>
  new RegExp(`${JOBS_VARIABLE}=[\\w,-]*${id}`).test(environment)

/**
 * Ignores read errors, because a process may exit at any time, and the environment and descriptors of other users' processes are not
 * readable.
 */
function attempt(read: () => string): string | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
