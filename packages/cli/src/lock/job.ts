// A job consists of the command run by `quorate lock` and all of its descendant processes (docs/guide/locks.md, "On the command line").
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { type JobMarkers, openProcessTable, type ProcessRow, type ProcessTable } from './process-table.ts'

/** The time between SIGTERM and SIGKILL. */
const GRACE_MS = 10_000
const STOP_POLL_MS = 50

/** The information that another process needs to find a job's processes. */
export interface JobIdentity extends JobMarkers {
  /** The `quorate lock` process. No process of the job started before it. */
  readonly wrapper: ProcessRow
  /** Null until the command has been started. */
  readonly command: ProcessRow | null
}

/**
 * Tracks a job's processes. Node cannot adopt orphans or create a cgroup, so a process is considered part of the job if any of these holds:
 * - It has one of the `JobMarkers`.
 * - Its parent belongs to the job.
 * - A process of the job created its process group.
 */
export class LockedJob {
  readonly #identity: JobIdentity
  readonly #table: ProcessTable
  /** The start times of the job's processes at the last scan, keyed by pid. A process stays in the job after its parent exits. */
  #known: ReadonlyMap<number, number>
  /** The process groups created by the job's processes. Empty groups are dropped, because the OS may reuse their ids. */
  #groups: ReadonlySet<number>

  /** Pass `isNew` only right after the command has started, because its process group id may be reused later. */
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

  /** Scans twice, because a single scan misses a child whose parent forks and exits while the process list is being read. */
  hasEnded(): boolean {
    return this.scan().length === 0 && this.scan().length === 0
  }

  /**
   * Forwards a signal to the command's process group. If the command shares that group with `quorate lock` itself, signals the job's
   * processes individually instead, unless the whole group has already received the signal.
   */
  forward(signal: NodeJS.Signals, wasSentToGroup: boolean): void {
    const { wrapper, command } = this.#identity
    const members = this.scan()
    if (command !== null && this.#groups.has(command.pid)) send(-command.pid, signal)
    if (!wasSentToGroup) for (const { pid, group } of members) if (group === wrapper.group) send(pid, signal)
  }

  /** Sends SIGTERM to every process, then SIGKILL after `graceMs`. Resolves once all processes that this user may signal have exited. */
  async stop(graceMs: number = GRACE_MS): Promise<void> {
    const killAt = performance.now() + graceMs
    this.#signalAll('SIGTERM')
    while (!this.hasEnded()) {
      if (performance.now() >= killAt && !this.#signalAll('SIGKILL')) return
      await sleep(STOP_POLL_MS)
    }
  }

  /**
   * Signals whole process groups where possible, which also reaches children forked after the scan. Returns false if no process could be
   * signalled.
   */
  #signalAll(signal: NodeJS.Signals): boolean {
    const targets = new Set(this.scan().map(({ pid, group }) => (this.#groups.has(group) ? -group : pid)))
    return [...targets].filter((target) => send(target, signal)).length > 0
  }
}

/** Returns false if the process or group no longer exists, or belongs to another user. */
function send(target: number, signal: NodeJS.Signals | 0): boolean {
  try {
    return process.kill(target, signal)
  } catch {
    return false
  }
}
