// Numbers the read rounds of a node, and decides when the next one is due. One round confirms the waiting reads of all groups that it
// leads (docs/internals/node.md, "Read rounds"). Each group's Raft core decides which reads a round releases
// (packages/raft/src/read-index.ts), and ../links/read-quorum.ts chooses the peers. Safety rests only on the numbers of rounds: a wrong
// count of reads can only delay a round, or add one.
//
// At the end of the turn, the queued reads get the number of the next round. As soon as no round is in flight, the node sends a
// `readRound` frame with the numbers of the round and of its led set, to the fastest peers first. The peer answers at once, on the same
// connection, whether it still follows every group of that set. Only answers to a read's round or a later one count. Replicas without
// waiting reads are not stepped, because that would cost a step for each group and round. A change of leader drops all waiting reads.
//
// Every heartbeat is a round too, and its answer says which groups it confirms. The node therefore sends heartbeats instead after a
// change of leaders or members, after an idle period, and when a lease has run out. It sends them to all peers if the answers do not
// confirm every read, or take over twice as long as last time plus 2 ms.

/** Round numbers increase for as long as the process runs, and are never reused. */
export class ReadRounds {
  #next = 1
  /** The number of unconfirmed reads that wait for the next round, and for the round in flight. Older rounds delay no other round. */
  #waitingForNext = 0
  /** Negative if reads end after `completeRound`. */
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
