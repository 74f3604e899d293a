// Counts the read rounds of a node. One round confirms the waiting reads of all groups that it leads (docs/internals/node.md, "Read
// rounds").

/** Round numbers increase for as long as the process runs, and are never reused. */
export class ReadRounds {
  #next = 1
  /** The number of unconfirmed reads that wait for the next round, and for the round in flight. Older rounds delay no other round. */
  #waitingForNext = 0
  #waitingInFlight = 0
  /** Begins a round at the end of this turn, if one is due by then. */
  readonly #requestRound: () => void

  constructor(requestRound: () => void) {
    this.#requestRound = requestRound
  }

  /** The first round that can confirm a read that arrives now. */
  get next(): number {
    return this.#next
  }

  /** Adds reads that wait for the round `next`. */
  wait(count: number): void {
    this.#waitingForNext += count
    this.#requestRound()
  }

  ended(round: number, count: number): void {
    if (round === this.#next) this.#waitingForNext -= count
    else if (round === this.#next - 1) this.#waitingInFlight -= count
    if (this.due) this.#requestRound()
  }

  /** True if a new round should start: reads are waiting for the next round, and none are waiting for a round in flight. */
  get due(): boolean {
    return this.#waitingInFlight <= 0 && this.#waitingForNext > 0
  }

  /** The round in flight, if reads wait for it. */
  get awaited(): number | null {
    return this.#waitingInFlight > 0 ? this.#next - 1 : null
  }

  /**
   * Called when every contacted peer has answered the round in flight. Any reads that remain are waiting for a commit, or for a peer that
   * was not contacted or is down.
   */
  completeRound(): void {
    this.#waitingInFlight = 0
  }

  /** Starts a round, and returns its number for the frames that are about to be sent. */
  begin(): number {
    this.#waitingInFlight = this.#waitingForNext
    this.#waitingForNext = 0
    this.#next += 1
    return this.#next - 1
  }
}
