// Appends that wait for the receiver's credit. Groups take turns, and if the queue is full, the group with most in it gives something up.
import { type GroupId, groupMessageBytesMax, type GroupMessage } from '@quorate/protocol'

interface GroupAppends {
  readonly messages: GroupMessage[]
  bytes: number
  /** Number of the turn since which the group has waited: the lower, the longer. */
  readonly since: number
}

/**
 * Bounded in bytes, whatever the number of groups. If it is full, it drops the newest message of the group that holds most. If each group
 * holds one message, it drops that of the group that had its turn last, so that no group loses everything for ever. Raft repeats what is
 * dropped.
 */
export class AppendQueue {
  readonly #bytesMax: number
  /** In the order of their turns. */
  readonly #groups = new Map<GroupId, GroupAppends>()
  /** Groups of which everything was dropped, with the turn since which they have waited. */
  readonly #starved = new Map<GroupId, number>()
  #turns = 0
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  put(message: GroupMessage): void {
    const { group } = message
    const waiting = this.#groups.get(group) ?? this.#enter(group, [])
    this.#starved.delete(group)
    waiting.messages.push(message)
    this.#count(waiting, groupMessageBytesMax(message))
    while (this.#bytes > this.#bytesMax && this.#hasMultiple()) this.#dropOne()
  }

  /** Returns the message whose turn it is. */
  peek(): GroupMessage | undefined {
    const [first] = this.#groups.values()
    return first?.messages[0]
  }

  /** Removes the message that `peek` returns; its group gets its next turn after all others. */
  take(): void {
    const [turn] = this.#groups
    if (turn === undefined) return
    const [group, waiting] = turn
    const message = waiting.messages.shift()
    if (message !== undefined) this.#count(waiting, -groupMessageBytesMax(message))
    this.#groups.delete(group)
    if (waiting.messages.length > 0) this.#enter(group, waiting.messages, waiting.bytes)
  }

  /** Takes everything, in the order of `peek` and `take`. */
  takeAll(): GroupMessage[] {
    const all: GroupMessage[] = []
    for (let before = -1, turn = 0; all.length > before; turn += 1) {
      before = all.length
      for (const { messages } of this.#groups.values()) {
        const message = messages[turn]
        if (message !== undefined) all.push(message)
      }
    }
    this.#groups.clear()
    this.#bytes = 0
    return all
  }

  clear(): void {
    this.#groups.clear()
    this.#starved.clear()
    this.#bytes = 0
  }

  /** The last message stays, whatever its size. */
  #hasMultiple(): boolean {
    const [first] = this.#groups.values()
    return this.#groups.size > 1 || (first?.messages.length ?? 0) > 1
  }

  /** Adds a group as the last in turn. One of which everything was dropped keeps the time that it has waited. */
  #enter(group: GroupId, messages: GroupMessage[], bytes = 0): GroupAppends {
    this.#turns += 1
    const waiting = { messages, bytes, since: this.#starved.get(group) ?? this.#turns }
    this.#groups.set(group, waiting)
    return waiting
  }

  #dropOne(): void {
    let chosen: readonly [GroupId, GroupAppends] | null = null
    for (const candidate of this.#groups)
      if (chosen === null || dropsBefore(candidate[1], chosen[1])) chosen = candidate
    if (chosen === null) return
    const [group, waiting] = chosen
    const message = waiting.messages.pop()
    if (message !== undefined) this.#count(waiting, -groupMessageBytesMax(message))
    if (waiting.messages.length > 0) return
    this.#groups.delete(group)
    this.#starved.set(group, waiting.since)
  }

  #count(waiting: GroupAppends, bytes: number): void {
    waiting.bytes += bytes
    this.#bytes += bytes
  }
}

/** Returns true if `left` has to drop a message rather than `right`. */
function dropsBefore(left: GroupAppends, right: GroupAppends): boolean {
  const [leftMany, rightMany] = [left.messages.length > 1, right.messages.length > 1]
  if (leftMany !== rightMany) return leftMany
  return leftMany ? left.bytes > right.bytes : left.since > right.since
}
