// Sends the log entries that exceed a frame to one peer, in fragments (packages/protocol/README.md#fragments).
import {
  encodePeerFrame,
  FRAGMENT_BYTES,
  FragmentSender,
  type GroupId,
  type GroupMessage,
  groupMessageBytesMax,
  largeProgramLimits,
  limits,
  MESSAGES_HEADER_BYTES,
  peerFrameTypes,
} from '@quorate/protocol'
import type { Timers } from '@quorate/runtime'
import type { OutboundChannel } from './outbound-channel.ts'

/**
 * The entries that may wait for one peer. Each may have been read from disk for this peer alone. At the limit, a group's appends are
 * dropped until an entry has left.
 */
const QUEUED_BYTES_MAX = 2 * largeProgramLimits.entryBytes
/** An entry that exceeds a frame fills Raft's window, so few appends follow it. More are dropped, and Raft resends them. */
const HELD_APPENDS_MAX = 8

const noBytes = new Uint8Array(0)

export interface LargeAppendsDeps {
  readonly channel: Pick<OutboundChannel, 'bufferedBytes' | 'unacknowledgedBytes' | 'sendBytes'>
  readonly timers: Timers
  readonly fragmentBytes: number
  /** Returns true if earlier appends of the group still wait for credit. */
  isWaiting(group: GroupId): boolean
  /** Called with the appends that were held behind an entry, once its last fragment is sent. */
  release(held: readonly GroupMessage[]): void
}

interface Sending {
  readonly append: GroupMessage
  readonly held: GroupMessage[]
}

/**
 * Keeps each group's appends in order. An append that overtook the fragments would be rejected, and the leader would send the entry again
 * without end.
 */
export class LargeAppends {
  readonly #deps: LargeAppendsDeps
  readonly #sender: FragmentSender
  readonly #sending = new Map<GroupId, Sending>()
  /**
   * The groups whose entry found no room. Their appends are dropped until a transfer ends, because each rejection would make the leader read
   * the entry from disk again. Empty whenever `#sending` is.
   */
  readonly #postponed = new Set<GroupId>()
  #queuedBytes = 0
  #isClosed = false

  constructor(deps: LargeAppendsDeps) {
    const { channel, timers, fragmentBytes } = deps
    this.#deps = deps
    this.#sender = new FragmentSender({
      frameType: peerFrameTypes.fragment,
      fragmentBytes,
      timers,
      connection: {
        get bufferedBytes() {
          return channel.bufferedBytes
        },
        send: (frame) => channel.sendBytes(frame),
      },
    })
  }

  /** Returns true if the caller may send the append now. Otherwise the append has been taken over, or dropped. */
  readonly passes = (append: GroupMessage): boolean => {
    const { group, payloads } = append
    if (this.#sending.size > 0) {
      if (this.#postponed.has(group)) return false
      const sending = this.#sending.get(group)
      if (sending !== undefined) {
        // Raft sends an empty append every 100 ms, and another follows when the entry has left.
        const isNeeded = payloads.length > 0 && !isSameEntry(append, sending.append)
        if (isNeeded && sending.held.length < HELD_APPENDS_MAX) sending.held.push(append)
        return false
      }
    }
    const only = payloads.length === 1 ? payloads[0] : undefined
    if (only?.type !== 'commands' || only.payload.length <= this.#deps.fragmentBytes) return true
    const exceedsFrame = MESSAGES_HEADER_BYTES + groupMessageBytesMax(append) > limits.frameBytes
    if (!exceedsFrame && this.#deps.fragmentBytes === FRAGMENT_BYTES) return true
    if (this.#sending.size > 0 && this.#queuedBytes + only.payload.length > QUEUED_BYTES_MAX)
      this.#postponed.add(group)
    else this.#send(append, only)
    return false
  }

  close(): void {
    this.#isClosed = true
    this.#sender.close()
  }

  #send(append: GroupMessage, entry: GroupMessage['payloads'][number]): void {
    const { group } = append
    const { payload } = entry
    const held: GroupMessage[] = []
    this.#sending.set(group, { append, held })
    this.#queuedBytes += payload.length
    this.#sender.add({
      head: encodePeerFrame({
        type: 'messages',
        messages: [{ ...append, payloads: [{ ...entry, payload: noBytes }] }],
      }),
      payload,
      // One fragment may exceed the credit, which the receiver tolerates. Otherwise smaller appends could take all credit for ever.
      mustWait: () =>
        this.#deps.channel.unacknowledgedBytes > limits.appendCreditBytes || this.#deps.isWaiting(group),
      ended: () => {
        this.#sending.delete(group)
        this.#queuedBytes -= payload.length
        this.#postponed.clear()
        if (!this.#isClosed) this.#deps.release(held)
      },
    })
  }
}

/** A leader has one entry at each index in its term. */
function isSameEntry(
  { to, message: left }: GroupMessage,
  { to: otherTo, message: right }: GroupMessage,
): boolean {
  if (left.type !== 'appendRequest' || right.type !== 'appendRequest') return false
  return to === otherTo && left.term === right.term && left.previousIndex === right.previousIndex
}
