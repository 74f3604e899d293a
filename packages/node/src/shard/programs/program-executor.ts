// Runs the programs of all shards as one lane of the turn's budget, so that they never delay heartbeats (docs/correctness.md, rule 20).
import { ProgramRunner } from '@quorate/redis-commands'
import { type Lane, type Runtime, TURN_BUDGET_US } from '@quorate/runtime'
import { isAbandoned } from '../../base/read-waiter.ts'
import type { Turn } from '../../base/turn.ts'
import { ReadBacklog, type WaitingRead } from '../read-backlog.ts'

/** No further program begins in a batch after this much work, which is measured in estimated microseconds. */
export const SLICE_WORK: number = TURN_BUDGET_US

/** Runs programs until they end or yield, and returns the work that they did. */
export type ProgramTask = () => number

interface ReadTask extends WaitingRead {
  readonly run: ProgramTask
}

export class ProgramExecutor {
  readonly runner: Pick<ProgramRunner, 'run' | 'runLane'>
  readonly #turn: Pick<Turn, 'budget' | 'isStopped'>
  readonly #acceptPriority: Runtime['acceptPriority']
  readonly #deferred = new Set<ProgramTask>()
  readonly #reads = new ReadBacklog<ReadTask>()
  /** Reads and the other tasks go first in alternate turns, so that a flood of one kind leaves half of the thread to the other. */
  #readsGoFirst = false

  constructor(
    turn: Pick<Turn, 'budget' | 'isStopped'>,
    acceptPriority?: Runtime['acceptPriority'],
    runner: Pick<ProgramRunner, 'run' | 'runLane'> = new ProgramRunner(),
  ) {
    this.#turn = turn
    this.#acceptPriority = acceptPriority
    this.runner = runner
  }

  /** Runs the task now, or in a later turn if this turn's budget is used up. Tasks start in the order of their calls. */
  schedule(task: ProgramTask): void {
    const { budget } = this.#turn
    if (budget.isFree && !this.#hasWaiting) return budget.spend(task)
    this.#deferred.add(task)
    budget.wait(this.#lane)
  }

  /** Like `schedule`, for a read-only program. The flows take turns of one slice each. */
  scheduleRead(flow: number, read: ReadTask): void {
    const { budget } = this.#turn
    if (!budget.isFree || this.#hasWaiting) {
      this.#reads.add(flow, read)
      budget.wait(this.#lane)
    } else if (isAbandoned(read.waiter)) read.refused('read_deadline')
    else budget.spend(read.run)
  }

  get #hasWaiting(): boolean {
    return this.#deferred.size + this.#reads.count > 0
  }

  readonly #lane: Lane = () => {
    if (this.#turn.isStopped) return false
    // A backlog makes every turn long, so new connections would wait in the kernel, where their requests have no deadline.
    if (this.#acceptPriority?.isDeferring === true) {
      this.#acceptPriority.defer(() => this.#turn.budget.wait(this.#lane))
      return false
    }
    this.#readsGoFirst = !this.#readsGoFirst
    if (this.#readsGoFirst) this.#runReads()
    this.#runTasks()
    this.#runReads()
    this.#reads.rotate()
    return this.#hasWaiting
  }

  #runReads(): void {
    while (this.#turn.budget.leftUs > 0) {
      const read = this.#reads.take()
      if (read === null) return
      this.#turn.budget.spend(read.run)
    }
  }

  #runTasks(): void {
    for (const task of this.#deferred) {
      if (this.#turn.budget.leftUs <= 0) return
      this.#deferred.delete(task)
      this.#turn.budget.spend(task)
    }
  }
}
