// Start-time fair queueing (Goyal, Vin and Cheng, 1996): among the members that wait, the one that was served least goes next.

export interface Contender {
  /** The cost that it was served, on the scale of its queue. Only the queue changes it. */
  served: number
}

/** Invariant: while two members wait, their service differs by at most the cost of one request of each. */
export class FairQueue<Member extends Contender> {
  /** By descending `served`, so that the next member is the last. Among equals, the one that came first goes first. */
  readonly #members: Member[] = []
  /** Where the newest service began. A member that comes back starts here, so that it cannot save up service while it is idle. */
  #level = 0

  get size(): number {
    return this.#members.length
  }

  get next(): Member | undefined {
    return this.#members.at(-1)
  }

  /** Adds a member that does not wait yet. */
  enter(member: Member): void {
    member.served = Math.max(member.served, this.#level)
    let [low, high] = [0, this.#members.length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if ((this.#members[middle]?.served ?? 0) > member.served) low = middle + 1
      else high = middle
    }
    this.#members.splice(low, 0, member)
  }

  /** Takes out a member that waits. */
  leave(member: Member): void {
    this.#members.splice(this.#members.lastIndexOf(member), 1)
  }

  /** Charges the next member for a request, and puts it in its new place. */
  charge(member: Member, cost: number): void {
    this.leave(member)
    this.#level = member.served
    member.served += cost
    this.enter(member)
  }
}
