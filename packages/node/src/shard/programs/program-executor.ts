// Shares a node's thread among the programs of all its shards, so that they never delay heartbeats (docs/correctness.md, rule 20).
//
// Work is counted, not timed, so the simulator stays deterministic. A script yields about every 5 ms, and all shards of a node share 5 ms
// of each turn of the event loop.
import { ProgramRunner } from '@quorate/commands'
import type { Runtime } from '@quorate/runtime'
import { isAbandoned } from '../../base/read-waiter.ts'
import type { Turn } from '../../base/turn.ts'
import { ReadBacklog, type WaitingRead } from '../read-backlog.ts'

/** No further program begins in a turn or a batch after this much work, which is measured in estimated microseconds. */
export const SLICE_WORK = 5_000

/** Runs programs until they end or yield, and returns the work that they did. */
export type ProgramTask = () => number

interface ReadTask extends WaitingRead {
  readonly run: ProgramTask
}

export class ProgramExecutor {
  readonly runner: Pick<ProgramRunner, 'run'>
  readonly #turn: Pick<Turn, 'at'>
  readonly #acceptPriority: Runtime['acceptPriority']
  readonly #deferred = new Set<ProgramTask>()
  readonly #reads = new ReadBacklog<ReadTask>()
  /** Reads and the other tasks go first in alternate turns, so that a flood of one kind leaves half of the thread to the other. */
  #readsGoFirst = false
  /** The work done in this turn. */
  #work = 0

  constructor(
    turn: Pick<Turn, 'at'>,
    acceptPriority?: Runtime['acceptPriority'],
    runner: Pick<ProgramRunner, 'run'> = new ProgramRunner(),
  ) {
    this.#turn = turn
    this.#acceptPriority = acceptPriority
    this.runner = runner
  }

  /** Runs the task now, or in a later turn if this turn's slice is used up. Tasks start in the order of their calls. */
  schedule(task: ProgramTask): void {
    if (this.#work < SLICE_WORK && !this.#hasWaiting) this.#run(task)
    else this.#deferred.add(task)
  }

  /** Like `schedule`, for a read-only program. The flows take turns of one slice each. */
  scheduleRead(flow: number, read: ReadTask): void {
    if (this.#work >= SLICE_WORK || this.#hasWaiting) this.#reads.add(flow, read)
    else if (isAbandoned(read.waiter)) read.refused('read_deadline')
    else this.#run(read.run)
  }

  get #hasWaiting(): boolean {
    return this.#deferred.size + this.#reads.count > 0
  }

  #run(task: ProgramTask): void {
    this.#turn.at('clients', this.#endTurn)
    const work = task()
    this.#work += work
  }

  readonly #endTurn = (): void => {
    this.#work = 0
    if (this.#hasWaiting) this.#turn.at('admit', this.#runDeferred)
  }

  readonly #runDeferred = (): void => {
    // A backlog makes every turn long, so new connections would wait in the kernel, where their requests have no deadline.
    if (this.#acceptPriority?.isDeferring === true)
      return this.#acceptPriority.defer(() => this.#turn.at('admit', this.#runDeferred))
    this.#readsGoFirst = !this.#readsGoFirst
    if (this.#readsGoFirst) this.#runReads()
    this.#runTasks()
    this.#runReads()
    this.#reads.rotate()
  }

  #runReads(): void {
    while (this.#work < SLICE_WORK) {
      const read = this.#reads.take()
      if (read === null) return
      this.#run(read.run)
    }
  }

  #runTasks(): void {
    for (const task of this.#deferred) {
      if (this.#work >= SLICE_WORK) return
      this.#deferred.delete(task)
      this.#run(task)
    }
  }
}
