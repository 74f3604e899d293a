// Numbers the read rounds of a node, and decides when the next one is due. One round confirms the waiting reads of all groups that it
// leads (docs/internals/node.md, "Read rounds"). Each group's Raft core decides which reads a round releases
// (packages/raft/src/read-index.ts), and ../links/read-quorum.ts chooses the peers. Safety rests only on the numbers of rounds: a wrong
// count of reads can only delay a round, or add one.
//
// At the end of the turn, the queued reads get the number of the next round. As soon as the pacer allows it, the node sends a
// `readRound` frame with the numbers of the round and of its led set, to the fastest peers first. The peer answers at once, on the same
// connection, whether it still follows every group of that set. Only answers to a read's round or a later one count. Replicas without
// waiting reads are not stepped, because that would cost a step for each group and round. A change of leader drops all waiting reads.
//
// Every heartbeat is a round too, and its answer says which groups it confirms. The node therefore sends heartbeats instead after a
// change of leaders or members, after an idle period, and when a lease has run out. It sends them to all peers if the answers do not
// confirm every read, or take over twice as long as last time plus 2 ms.
//
// The answer to a `readRound` frame does not count for CheckQuorum, because it returns on the leader's own link, which may work while the
// followers' links fail. Nor does it renew a follower's age, so `stale` reads with a `maxAge` below the heartbeat interval often go to the
// leader. Writes have no such rounds, because each write would wait for other shards or for the leader's disk.
import { Pacer, type PacerDeps } from '@quorate/runtime'

/** A round in flight that reads wait for. */
export interface AwaitedRound {
  readonly round: number
  /** Monotonic time in ms. */
  readonly startedAt: number
}

/** Round numbers increase for as long as the process runs, and are never reused. */
export class ReadRounds {
  #next: number
  /** The number of unconfirmed reads that wait for the next round. */
  #waitingForNext = 0
  /** Invariant: the rounds ascend, and each has at least one unconfirmed read. */
  #inFlight: (AwaitedRound & { reads: number })[] = []
  readonly #now: () => number
  readonly #pacer: Pacer
  /** Begins a round at the end of this turn, if one is due by then. */
  readonly #requestRound: () => void

  constructor(deps: PacerDeps, requestRound: () => void, lastRound: number = 0) {
    this.#next = lastRound + 1
    this.#now = deps.now
    this.#requestRound = requestRound
    this.#pacer = new Pacer(deps, requestRound)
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
    if (round === this.#next) {
      this.#waitingForNext -= count
      return
    }
    const at = this.#inFlight.findIndex((one) => one.round === round)
    const awaited = this.#inFlight[at]
    if (awaited === undefined) return
    awaited.reads -= count
    if (awaited.reads <= 0) this.#forget(at)
  }

  /** Returns true if a new round should start: reads are waiting for it, and the pacer allows it beside those in flight. */
  isDue(): boolean {
    return this.#waitingForNext > 0 && this.#pacer.allows(this.#inFlight.length)
  }

  /** The oldest round in flight that reads wait for. */
  get awaited(): AwaitedRound | null {
    return this.#inFlight[0] ?? null
  }

  /**
   * Called when every contacted peer has answered the round `awaited`. Any of its reads that remain are waiting for a commit, or for a peer
   * that was not contacted or is down.
   */
  completeRound(): void {
    this.#forget(0)
  }

  /** Starts a round, and returns its number for the frames that are about to be sent. */
  begin(): number {
    const round = this.#next
    if (this.#waitingForNext > 0) {
      this.#pacer.sent(this.#inFlight.length)
      this.#inFlight.push({ round, startedAt: this.#now(), reads: this.#waitingForNext })
    }
    this.#waitingForNext = 0
    this.#next += 1
    return round
  }

  /**
   * Starts a round that contacts all peers, as each regular heartbeat does. It also confirms the reads of earlier rounds, so the count of
   * rounds in flight starts anew, and they delay no other round any more.
   */
  beginFull(): number {
    this.#inFlight = []
    if (this.#waitingForNext <= 0) this.#pacer.drained()
    return this.begin()
  }

  #forget(at: number): void {
    this.#inFlight.splice(at, 1)
    if (this.#inFlight.length === 0) this.#pacer.drained()
    if (this.#waitingForNext > 0) this.#requestRound()
  }
}
