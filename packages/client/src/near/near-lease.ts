// The client's side of a holder: for how long it may answer from what one leader has granted over one connection.
import { type GroupId, limits } from '@quorate/protocol'
import type { ClientRuntime } from '../runtime.ts'

/** When a question left, by both clocks. */
export interface SendTime {
  /** Monotonic ms. */
  readonly sentAt: number
  readonly sentAtWall: number
}

export class NearLease {
  readonly id: number
  readonly group: GroupId
  /** Reads from memory since the last renewal was asked for. */
  reads = 0
  /** L when the newest question was answered. */
  leaderTime = 0
  /** When that question left. The time counts from there, and not from its answer, which may have been on its way for any time. */
  #sentAt = -Infinity
  #sentAtWall = -Infinity
  #hasEnded = false

  constructor(id: number, group: GroupId) {
    this.id = id
    this.group = group
  }

  /**
   * Notes a grant or a renewal. It also revives a holding whose time has run out: the connection has brought every recall of the meantime
   * before it.
   */
  renew({ sentAt, sentAtWall }: SendTime, leaderTime: number): void {
    if (this.#hasEnded || sentAt <= this.#sentAt) return
    this.#sentAt = sentAt
    this.#sentAtWall = sentAtWall
    this.leaderTime = leaderTime
  }

  end(): void {
    this.#hasEnded = true
    this.#sentAt = -Infinity
  }

  /**
   * Returns the ms since the newest question that the leader confirmed; infinite after the end. The clock that has run further counts: the
   * monotonic clock stands still while a machine sleeps, and the wall clock can be set back.
   */
  ageAt(now: number, wallMs: number): number {
    return Math.max(now - this.#sentAt, wallMs - this.#sentAtWall)
  }

  isValid(clock: ClientRuntime['clock']): boolean {
    return this.ageAt(clock.monotonicMs(), clock.wallMs()) < limits.nearTrustMs
  }
}
