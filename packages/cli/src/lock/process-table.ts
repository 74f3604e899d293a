// Lists the processes of this machine: from /proc on Linux, and with `ps` on other Unix systems.
import { spawnSync } from 'node:child_process'
import { existsSync, readdirSync, readFileSync, readlinkSync } from 'node:fs'
import process from 'node:process'

export interface ProcessRow {
  readonly pid: number
  readonly parent: number
  /** The process group. */
  readonly group: number
  /** The start time, in the table's own unit. It tells a process from a later one with the same pid. */
  readonly started: number
}

/** What a process inherits from the command of its job, even after all its ancestors have ended. */
export interface JobMarkers {
  /** A random id in the variable `JOBS_VARIABLE`. */
  readonly id: string
  /** An open socket. Null where the command gets none. */
  readonly socket: { readonly fd: number; readonly inode: number } | null
}

/** Holds the ids of all jobs that a process belongs to, with commas between them: locks can be nested. */
export const JOBS_VARIABLE = 'QUORATE_LOCK_JOBS'

export interface ProcessTable {
  /** Returns one process, even if it has ended and its parent has not collected it yet. */
  find(pid: number): ProcessRow | undefined
  /**
   * Returns the running processes that started at `since` or later. It may leave out those that `isMarked` has denied. Returns null if the
   * system does not tell.
   */
  list(since: number): readonly ProcessRow[] | null
  /** Takes a process of the last list. */
  isMarked(pid: number, marks: JobMarkers): boolean
}

export const openProcessTable = (): ProcessTable =>
  process.platform === 'linux' && existsSync('/proc/self/stat') ? procTable() : psTable()

/** How long to wait for a process that is starting another program. The wait blocks the renewals of the lock. */
const EXEC_WAIT_MS = 500

export function procTable(): ProcessTable {
  // A busy host has thousands of processes that are older or unmarked, and the list is read every second.
  let unrelatedPids = new Set<string>()
  // Sandboxes such as gVisor show no addresses, so every process would seem to be starting a program.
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
      // During execve(2) the environment reads as empty. So a missing mark counts only if the process ran one program all the while.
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
  /** The process has new memory, but no code in it yet. */
  readonly isInExec: boolean
  /** Where the code and the stack are. Linux chooses these places anew for each program. */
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
    // A process whose first thread has ended shows as a zombie while its other threads still run.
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
      // With `e`, each command line ends with the environment of its process.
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

/** A process may end at any time, and another user's process hides its environment and its descriptors. */
function attempt(read: () => string): string | undefined {
  try {
    return read()
  } catch {
    return undefined
  }
}
