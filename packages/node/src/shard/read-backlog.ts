// Decides which of the reads that wait for the thread or the disk starts next (docs/internals/backpressure.md, "Late requests").
//
// Connections take turns at scans and fetches. Read-only programs take turns by slot, so a flood on one key delays other keys by about one
// read. If a client sends no remaining time, only the end of its connection abandons its reads.
import { LateRule } from '@quorate/runtime'
import type { Rejection } from '../base/overloads.ts'
import { isAbandoned, judgeRead, type ReadWaiter } from '../base/read-waiter.ts'

export interface WaitingRead {
  readonly waiter: ReadWaiter | undefined
  readonly refused: (code: Rejection) => void
}

/** Each read is taken or refused exactly once, and is refused only if nobody waits for it (rule 54). */
export class ReadBacklog<Read extends WaitingRead> {
  /** The flows in the order of their turns, each with its reads in the order of arrival. Invariant: no flow is empty. */
  readonly #flows = new Map<unknown, Read[]>()
  /** The reads that were late when their turn came. They start when no other read waits. */
  readonly #late: Read[] = []
  readonly #rule = new LateRule('reorder')
  #lastFlow: unknown = null
  #count = 0

  get count(): number {
    return this.#count
  }

  /** Reads with an identical `flow` share their turns. */
  add(flow: unknown, read: Read): void {
    const reads = this.#flows.get(flow)
    if (reads === undefined) this.#flows.set(flow, [read])
    else reads.push(read)
    this.#count += 1
  }

  /** Returns null only if the backlog is empty. A flow keeps its turn until `rotate` is called. */
  take(): Read | null {
    const timely = this.#takeTimely()
    while (isAbandoned(this.#late[0]?.waiter)) this.#remove(this.#late.shift())?.refused('read_deadline')
    return this.#remove(timely ?? this.#late.shift())
  }

  /** Moves the flow that was served last behind all others. */
  rotate(): void {
    const flow = this.#lastFlow
    const reads = this.#flows.get(flow)
    this.#lastFlow = null
    if (reads === undefined) return
    this.#flows.delete(flow)
    this.#flows.set(flow, reads)
  }

  #takeTimely(): Read | undefined {
    for (const [flow, reads] of this.#flows)
      for (let read = reads.shift(); read !== undefined; read = reads.shift()) {
        if (reads.length === 0) this.#flows.delete(flow)
        const verdict = judgeRead(this.#rule, read.waiter)
        if (verdict === 'expired') this.#remove(read)?.refused('read_deadline')
        else if (verdict === 'reorder') this.#late.push(read)
        else {
          this.#lastFlow = flow
          return read
        }
      }
    return undefined
  }

  #remove(read: Read | undefined): Read | null {
    if (read !== undefined) this.#count -= 1
    return read ?? null
  }
}
