// Counts the heartbeat rounds of a node. One round confirms the waiting reads of all groups that it leads (docs/internals/node.md, "Read
// rounds").

/** Round numbers increase for as long as the process runs, and are never reused. */
export class ReadRounds {
  #next = 1
  /** Number of reads not yet confirmed, by the round that they wait for. */
  readonly #waiting = new Map<number, number>()
  #inFlight: number | null = null
  /** Requests a heartbeat at the end of this turn, if a round is due by then. */
  readonly #requestHeartbeat: () => void

  constructor(requestHeartbeat: () => void) {
    this.#requestHeartbeat = requestHeartbeat
  }

  /** The first round that can confirm a read that arrives now. */
  get next(): number {
    return this.#next
  }

  wait(round: number, count: number): void {
    this.#waiting.set(round, (this.#waiting.get(round) ?? 0) + count)
    this.#requestHeartbeat()
  }

  ended(round: number, count: number): void {
    const left = (this.#waiting.get(round) ?? 0) - count
    if (left > 0) this.#waiting.set(round, left)
    else this.#waiting.delete(round)
    if (this.due) this.#requestHeartbeat()
  }

  /** True if a new round should start: reads are waiting for the next round, and none are waiting for a round in flight. */
  get due(): boolean {
    return this.awaited === null && this.#waiting.has(this.#next)
  }

  /** The round in flight, if reads wait for it. */
  get awaited(): number | null {
    return this.#inFlight !== null && this.#waiting.has(this.#inFlight) ? this.#inFlight : null
  }

  /**
   * Called when every contacted peer has answered the round in flight. Any reads that remain are waiting for a commit, or for a peer that
   * was not contacted or is down.
   */
  completeRound(): void {
    this.#inFlight = null
  }

  /** Starts a round, and returns its number for the heartbeat that is about to be sent. */
  begin(): number {
    const round = this.#next
    this.#next += 1
    this.#inFlight = round
    return round
  }
}
