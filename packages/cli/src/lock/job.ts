// A job is the command of `quorate lock` with every process that it starts, directly or not (docs/guide/locks.md, "On the command line").
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { type JobMarkers, openProcessTable, type ProcessRow, type ProcessTable } from './process-table.ts'

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 10_000
const STOP_POLL_MS = 50

/** All that another process needs to find a job. */
export interface JobIdentity extends JobMarkers {
  /** The process of `quorate lock`. No process of the job is older. */
  readonly wrapper: ProcessRow
  /** Null until the command has been started. */
  readonly command: ProcessRow | null
}

/**
 * Node cannot adopt orphans or make a cgroup, so no single test finds every process. A process belongs to the job if it has one of the
 * job's marks, if its parent belongs to the job, or if a process of the job founded its process group.
 */
export class LockedJob {
  readonly #identity: JobIdentity
  readonly #table: ProcessTable
  /** The start times of the members at the last scan, by pid. A member stays one when its parent ends. */
  #known: ReadonlyMap<number, number>
  /** Groups that members have founded. An empty group is dropped, because the system may reuse its number for another group. */
  #groups: ReadonlySet<number>

  /** Pass `isNew` only just after the command's start: later the number of the command's group may have been reused. */
  constructor(identity: JobIdentity, isNew = false, table: ProcessTable = openProcessTable()) {
    const { command } = identity
    this.#identity = identity
    this.#table = table
    this.#known = new Map(command === null ? [] : [[command.pid, command.started]])
    this.#groups = new Set(command !== null && isNew ? [command.pid] : [])
  }

  /** Returns the job's processes, parents before their children. */
  scan(): readonly ProcessRow[] {
    const { wrapper, command } = this.#identity
    const rows =
      this.#table.list(wrapper.started) ?? (command !== null && send(command.pid, 0) ? [command] : [])
    const members = new Map<number, number>()
    const groups = new Set<number>()
    const belongs = ({ pid, parent, group, started }: ProcessRow): boolean =>
      this.#known.get(pid) === started ||
      members.has(parent) ||
      groups.has(group) ||
      this.#groups.has(group) ||
      this.#table.isMarked(pid, this.#identity)
    const found = rows
      .toSorted((one, other) => one.started - other.started || one.pid - other.pid)
      .filter((row) => {
        if (!belongs(row)) return false
        members.set(row.pid, row.started)
        if (row.group === row.pid || this.#groups.has(row.group)) groups.add(row.group)
        return true
      })
    this.#known = members
    this.#groups = groups
    return found
  }

  /** Scans twice, because one scan misses a child whose parent forks and ends while the list is being read. */
  hasEnded(): boolean {
    return this.scan().length === 0 && this.scan().length === 0
  }

  /**
   * Passes a signal on to the command's process group. If that is the wrapper's group, only the job's processes in it get the signal, and
   * only if it was not sent to the whole group already.
   */
  forward(signal: NodeJS.Signals, wasSentToGroup: boolean): void {
    const { wrapper, command } = this.#identity
    const members = this.scan()
    if (command !== null && this.#groups.has(command.pid)) send(-command.pid, signal)
    if (!wasSentToGroup) for (const { pid, group } of members) if (group === wrapper.group) send(pid, signal)
  }

  /** Sends SIGTERM to every process, and SIGKILL after `graceMs`. Resolves when none is left that this user may signal. */
  async stop(graceMs: number = GRACE_MS): Promise<void> {
    const killAt = performance.now() + graceMs
    this.#signalAll('SIGTERM')
    while (!this.hasEnded()) {
      if (performance.now() >= killAt && !this.#signalAll('SIGKILL')) return
      await sleep(STOP_POLL_MS)
    }
  }

  /**
   * Signals whole groups where it can, which also reaches a child that was forked after the scan. Returns false if nobody got the signal.
   */
  #signalAll(signal: NodeJS.Signals): boolean {
    const targets = new Set(this.scan().map(({ pid, group }) => (this.#groups.has(group) ? -group : pid)))
    return [...targets].filter((target) => send(target, signal)).length > 0
  }
}

/** Returns false if the process or group has ended, or belongs to another user. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal)
  } catch {
    return false
  }
}
