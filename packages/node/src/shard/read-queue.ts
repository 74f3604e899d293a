// Queues the pending reads of one group. Linearizable reads wait for their read round and then for apply (docs/internals/node.md,
// "Read rounds"). Other reads wait only for apply or for the log clock.
import type { QueuedRead, ReadRequest } from '../base/requests.ts'
import type { Rejection } from '../base/overloads.ts'

const renewsLocks = (read: QueuedRead): boolean => read.renewsLocks === true

interface RoundReads {
  readonly tag: number
  readonly round: number
  reads: readonly ReadRequest[]
  /** The read index, or null until the round is confirmed. */
  index: number | null
}

/**
 * Each read is either refused or evaluated exactly once. It is evaluated after its read round is confirmed and its read index is
 * applied. A read has no side effects, so its outcome is never unknown.
 */
export class ReadQueue {
  #arrived: ReadRequest[] = []
  /** Oldest first. The Raft core confirms reads in this order, with read indexes that never decrease. */
  readonly #waiting: RoundReads[] = []
  #tag = 0
  #count = 0

  /** Number of reads that have arrived and are not yet answered or refused. */
  get count(): number {
    return this.#count
  }

  arrive(read: ReadRequest): void {
    this.#arrived.push(read)
    this.#count += 1
  }

  /**
   * Assigns one tag to all newly arrived reads, which then wait for the read round `round`. Returns null if there are no new reads.
   */
  begin(round: number): { readonly tag: number; readonly count: number } | null {
    if (this.#arrived.length === 0) return null
    this.#tag += 1
    this.#waiting.push({ tag: this.#tag, round, reads: this.#arrived, index: null })
    const count = this.#arrived.length
    this.#arrived = []
    return { tag: this.#tag, count }
  }

  /** Records that the tag's round confirmed leadership. Returns the round and the number of reads that stop waiting for it. */
  confirmed(tag: number, index: number): { readonly round: number; readonly count: number } | null {
    const waiting = this.#waiting[this.#positionOf(tag)]
    if (waiting === undefined || waiting.index !== null) return null
    waiting.index = index
    return { round: waiting.round, count: waiting.reads.length }
  }

  /** Removes and returns the reads whose read index has been applied. */
  ready(appliedIndex: number): ReadRequest[] {
    const ready: ReadRequest[] = []
    for (let waiting = this.#waiting[0]; waiting !== undefined; waiting = this.#waiting[0]) {
      if (waiting.index === null || waiting.index > appliedIndex) break
      this.#waiting.shift()
      for (const read of waiting.reads) ready.push(read)
    }
    this.#count -= ready.length
    return ready
  }

  /** Removes and returns the confirmed renewals of locks, whatever their read index. */
  takeRenewals(): ReadRequest[] {
    const renewals: ReadRequest[] = []
    for (const waiting of this.#waiting) {
      if (waiting.index === null) break
      renewals.push(...waiting.reads.filter(renewsLocks))
      waiting.reads = waiting.reads.filter((read) => !renewsLocks(read))
    }
    this.#count -= renewals.length
    return renewals
  }

  /**
   * Refuses a tag's reads after leadership is lost. Returns the round and the number of reads that stop waiting for it, or null if the
   * round was already confirmed.
   */
  dropped(tag: number, code: Rejection): { readonly round: number; readonly count: number } | null {
    const position = this.#positionOf(tag)
    const waiting = this.#waiting[position]
    if (waiting === undefined) return null
    this.#waiting.splice(position, 1)
    this.#count -= waiting.reads.length
    for (const read of waiting.reads) read.refused(code)
    return waiting.index === null ? { round: waiting.round, count: waiting.reads.length } : null
  }

  /**
   * Refuses all reads, confirmed or not, when leadership is lost or the replica stops. Returns the rounds that they were still waiting for.
   */
  refuseAll(code: Rejection): { readonly round: number; readonly count: number }[] {
    this.#count -= this.#arrived.length
    for (const read of this.#arrived.splice(0)) read.refused(code)
    const released: { readonly round: number; readonly count: number }[] = []
    for (const tag of this.#waiting.map((waiting) => waiting.tag)) {
      const round = this.dropped(tag, code)
      if (round !== null) released.push(round)
    }
    return released
  }

  /** Returns the length of the queue if it does not have the tag. */
  #positionOf(tag: number): number {
    let position = 0
    while (position < this.#waiting.length && this.#waiting[position]?.tag !== tag) position += 1
    return position
  }
}

interface TimedRead {
  readonly read: ReadRequest
  /** The log time at which the read is evaluated, however long it waits. */
  readonly t: number
  readonly until: number
}

/** Reads whose evaluation time is already fixed, and that wait for the applied index or the log clock to reach a target. */
export class TimedReads {
  #waiting: TimedRead[] = []

  get count(): number {
    return this.#waiting.length
  }

  wait(read: ReadRequest, t: number, until: number): void {
    this.#waiting.push({ read, t, until })
  }

  /** Removes and returns the reads whose target is at most `reached`. */
  ready(reached: number): readonly TimedRead[] {
    if (this.#waiting.length === 0) return []
    const ready = this.#waiting.filter(({ until }) => until <= reached)
    if (ready.length > 0) this.#waiting = this.#waiting.filter(({ until }) => until > reached)
    return ready
  }

  /** Removes and returns the renewals of locks, whatever their target. */
  takeRenewals(): ReadRequest[] {
    const renewals = this.#waiting.map(({ read }) => read).filter(renewsLocks)
    this.#waiting = this.#waiting.filter(({ read }) => !renewsLocks(read))
    return renewals
  }

  refuseAll(code: Rejection): void {
    for (const { read } of this.#waiting.splice(0)) read.refused(code)
  }
}
