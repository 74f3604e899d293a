// Carries the bodies and replies of large programs over one link in fragments (packages/protocol/README.md#fragments).
import {
  BadFrameError,
  clientFrameTypes,
  decodeServerFrame,
  FRAGMENT_BYTES,
  FragmentReceiver,
  FragmentSender,
  largeProgramLimits,
  QuorateError,
  type ServerFrame,
} from '@quorate/protocol'
import type { Connection, Timers } from '@quorate/runtime'
import type { Request } from '../calls/call.ts'

export class FragmentLink {
  readonly #sender: FragmentSender
  readonly #receiver = new FragmentReceiver(largeProgramLimits.replyBytes, decodeServerFrame)

  constructor(connection: Connection, timers: Timers) {
    const frameType = clientFrameTypes.fragment
    this.#sender = new FragmentSender({ frameType, fragmentBytes: FRAGMENT_BYTES, connection, timers })
  }

  get isReceiving(): boolean {
    return this.#receiver.isReceiving
  }

  /** Stops as soon as the request is over: the node may refuse it after the first fragment, and the caller may then reuse the body. */
  send(request: Request, head: Uint8Array, body: Uint8Array): void {
    this.#sender.add({ head, payload: body, isAbandoned: () => request.state === 'over' })
  }

  /** Returns the `replies` frame that this fragment completes, or null. Throws if the connection has to be closed. */
  receive(bytes: Uint8Array): ServerFrame | null {
    const outcome = this.#receiver.receive(bytes)
    if (outcome === 'outOfSequence')
      throw new QuorateError('CANNOT_CONNECT', 'unknown', 'a fragment arrived out of sequence')
    return typeof outcome === 'string' ? null : withReply(outcome.head, outcome.payload)
  }

  close(): void {
    this.#sender.close()
    this.#receiver.discard()
  }
}

function withReply(head: ServerFrame, payload: Uint8Array): ServerFrame {
  if (head.type === 'replies') {
    const [reply] = head.replies
    const answer = reply?.type === 'answers' ? reply.answers[0] : undefined
    if (reply?.type === 'answers' && answer?.type === 'applied' && answer.result.type === 'program') {
      const answers = [{ ...answer, result: { ...answer.result, reply: payload } }]
      return { ...head, replies: [{ ...reply, answers }] }
    }
  }
  throw new BadFrameError('fragments must carry the reply of a program')
}
