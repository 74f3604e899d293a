// Queues appends that are waiting for flow control credit from the receiver. Groups are served round-robin, and a full queue drops messages
// from the group with the most queued.
import { type GroupId, groupMessageBytesMax, type GroupMessage } from '@quorate/protocol'

interface GroupAppends {
  readonly messages: GroupMessage[]
  bytes: number
  /** The round-robin turn at which the group started waiting. A lower number means a longer wait. */
  readonly since: number
}

/**
 * The queue is bounded in bytes, regardless of the number of groups. When full, it drops the newest message of the group with the most
 * bytes queued. If every group has just one message, the most recently served group loses its message, so that no group starves. Raft
 * resends dropped messages.
 */
export class AppendQueue {
  readonly #bytesMax: number
  /** In round-robin order. */
  readonly #groups = new Map<GroupId, GroupAppends>()
  /** Groups whose messages were all dropped, with the turn at which each started waiting. */
  readonly #starved = new Map<GroupId, number>()
  #turns = 0
  #bytes = 0

  constructor(bytesMax: number) {
    this.#bytesMax = bytesMax
  }

  get bytes(): number {
    return this.#bytes
  }

  has(group: GroupId): boolean {
    return this.#groups.has(group)
  }

  put(message: GroupMessage): void {
    const { group } = message
    const waiting = this.#groups.get(group) ?? this.#enter(group, [])
    this.#starved.delete(group)
    waiting.messages.push(message)
    this.#count(waiting, groupMessageBytesMax(message))
    while (this.#bytes > this.#bytesMax && this.#hasMultiple()) this.#dropOne()
  }

  /** Returns the next message to send, without removing it. */
  peek(): GroupMessage | undefined {
    const [first] = this.#groups.values()
    return first?.messages[0]
  }

  /** Removes the message that `peek` returns, and moves its group to the back of the queue. */
  take(): void {
    const [turn] = this.#groups
    if (turn === undefined) return
    const [group, waiting] = turn
    const message = waiting.messages.shift()
    if (message !== undefined) this.#count(waiting, -groupMessageBytesMax(message))
    this.#groups.delete(group)
    if (waiting.messages.length > 0) this.#enter(group, waiting.messages, waiting.bytes)
  }

  clear(): void {
    this.#groups.clear()
    this.#starved.clear()
    this.#bytes = 0
  }

  /** True if more than one message is queued. The last remaining message is never dropped, regardless of its size. */
  #hasMultiple(): boolean {
    const [first] = this.#groups.values()
    return this.#groups.size > 1 || (first?.messages.length ?? 0) > 1
  }

  /** Adds a group at the back of the queue. A group whose messages were all dropped keeps its accumulated waiting time. */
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
