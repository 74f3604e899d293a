// Receives the bodies of one connection's large programs, and sends their replies, in fragments (packages/protocol/README.md#fragments).
//
// The node's `largeProgramBytes` bounds both directions. A body that does not fit beside the unanswered ones is refused at its first
// fragment, as `node_requests`. If the unsent replies of the connection or the node are at the bound, a read-only program is refused as
// `slow_client`, and the client has to repeat a writing program to get its stored reply.
import { limitError } from '@quorate/redis-commands'
import {
  BadFrameError,
  type ClientReply,
  type ClientRequest,
  decodeClientFrame,
  encodeLimitError,
  encodeServerFrame,
  FragmentReceiver,
  FragmentSender,
  largeProgramLimits,
  limits,
  positionZero,
  serverFrameTypes,
} from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import type { Rejection } from '../../base/overloads.ts'
import type { Service } from '../service.ts'
import type { ReplyOutbox, OutboxOwner } from './outbox.ts'
import { RequestBudget } from './request-budget.ts'

/**
 * After this long in one direction, the client's deadline has passed, and the transfer only keeps memory from other clients. A body is then
 * refused as `slow_client`; for a reply, the connection is closed.
 */
const TRANSFER_MS_MAX = limits.operationTimeoutMsMax
const REPLY_BYTES_PER_BODY_BYTE = largeProgramLimits.replyBytes / largeProgramLimits.bodyBytes

const noBytes = new Uint8Array(0)

type ProgramRequest = Extract<ClientRequest, { type: 'program' }>

export interface LargeTransferSizes {
  /** The largest body that this node accepts. */
  readonly largeProgramBytes: number
  readonly fragmentBytes: number
}

/** The memory that all connections of a node share: room for two of the largest bodies, and for two of the largest replies. */
export class LargeTransferMemory {
  readonly sizes: LargeTransferSizes
  readonly bodies: RequestBudget
  readonly #replies: RequestBudget

  constructor(sizes: LargeTransferSizes) {
    this.sizes = sizes
    this.bodies = new RequestBudget({ requests: Infinity, bytes: 2 * sizes.largeProgramBytes })
    this.#replies = new RequestBudget({ requests: Infinity, bytes: 2 * this.#replyBytes })
  }

  /** Returns one connection's budget for unsent replies. It is half of the node's, so that one slow reader leaves room for the others. */
  openReplies(): RequestBudget {
    return new RequestBudget({ requests: Infinity, bytes: this.#replyBytes }, this.#replies)
  }

  get #replyBytes(): number {
    return REPLY_BYTES_PER_BODY_BYTE * this.sizes.largeProgramBytes
  }
}

export interface LargeTransfersDeps {
  readonly service: Pick<Service, 'shard' | 'isMapped'>
  readonly timers: Timers
  readonly largeTransfers: LargeTransferMemory
}

/** The connection to which the transfers belong. */
export interface LargeTransfersOwner {
  readonly client: OutboxOwner
  readonly wire: { readonly bufferedBytes: number }
  readonly outbox: Pick<ReplyOutbox, 'sendBytes' | 'isClosed'>
  /** The connection's request budget. A body in transit counts as a request, so that the client gets keepalives. */
  readonly budget: RequestBudget
  /** Begins a request whose body is complete. `bytes` excludes the body, which is charged here until it is released. */
  arrived(request: ProgramRequest, bytes: number): void
  reply(request: ProgramRequest, reply: ClientReply): void
  refuse(request: ProgramRequest, code: Rejection): void
}

interface Upload {
  readonly request: ProgramRequest
  readonly headBytes: number
  readonly bodyBytes: number
  readonly deadline: Timer
}

export class LargeTransfers {
  readonly #owner: LargeTransfersOwner
  readonly #deps: LargeTransfersDeps
  readonly #sender: FragmentSender
  readonly #receiver = new FragmentReceiver(largeProgramLimits.bodyBytes, (head, bodyBytes) =>
    this.#admit(head, bodyBytes),
  )
  readonly #unsentReplies: RequestBudget
  /** The body in transit. It holds its bytes in the node's budget for bodies, and one request in the connection's budget. */
  #upload: Upload | null = null
  /** The unanswered requests whose bodies hold bytes in the node's budget. */
  readonly #charged = new Set<ClientRequest>()

  constructor(owner: LargeTransfersOwner, deps: LargeTransfersDeps) {
    this.#owner = owner
    this.#deps = deps
    this.#unsentReplies = deps.largeTransfers.openReplies()
    this.#sender = new FragmentSender({
      frameType: serverFrameTypes.fragment,
      fragmentBytes: deps.largeTransfers.sizes.fragmentBytes,
      timers: deps.timers,
      connection: {
        get bufferedBytes() {
          return owner.wire.bufferedBytes
        },
        send: (frame) => owner.outbox.sendBytes(frame),
      },
    })
  }

  /** Returns what is wrong with the fragment, or null. */
  receive(fragment: Uint8Array): string | null {
    let outcome
    try {
      outcome = this.#receiver.receive(fragment)
    } catch (error) {
      if (error instanceof BadFrameError) return error.message
      throw error
    }
    if (outcome === 'outOfSequence') this.#owner.client.close()
    else if (outcome === 'abandoned') this.#dropUpload()
    else if (outcome !== 'pending') {
      const { request: head, headBytes } = outcome.head
      const request = { ...head, section: { ...head.section, body: outcome.payload } }
      this.#endUpload(outcome.head)
      this.#charged.add(request)
      this.#owner.arrived(request, headBytes)
    }
    return null
  }

  /** Frees the memory of the request's body. Every request that has `arrived` must end here, even after the client has disconnected. */
  release(request: ClientRequest): void {
    if (request.type === 'program' && this.#charged.delete(request))
      this.#deps.largeTransfers.bodies.release(request.section.body.length)
  }

  /**
   * Releases the request, and takes over a reply that needs fragments. Returns the reply that the caller still has to send, the reason for
   * refusing the request instead, or null.
   */
  answered(request: ProgramRequest, reply: ClientReply): ClientReply | 'slow_client' | null {
    const { largeTransfers, timers } = this.#deps
    this.release(request)
    if (reply.type !== 'answers' || this.#owner.outbox.isClosed) return reply
    const [answer] = reply.answers
    if (answer?.type !== 'applied' || answer.result.type !== 'program') return reply
    const payload = answer.result.reply
    if (payload.length <= largeTransfers.sizes.fragmentBytes) return reply
    if (!this.#unsentReplies.take(payload.length)) {
      // A writing program has run, so it must not be refused. The client asks again under the same name.
      const { requestId, section } = request
      return section.attempt === null
        ? 'slow_client'
        : { type: 'open', requestId, code: 'OVERLOADED', leader: null }
    }
    const { client } = this.#owner
    const replies = [{ ...reply, answers: [{ ...answer, result: { ...answer.result, reply: noBytes } }] }]
    const deadline = timers.after(TRANSFER_MS_MAX, () => client.close())
    const ended = (): void => {
      deadline.cancel()
      this.#unsentReplies.release(payload.length)
    }
    this.#sender.add({
      head: encodeServerFrame({ type: 'replies', mapEpoch: client.map.epoch, replies }),
      payload,
      ended,
    })
    return null
  }

  close(): void {
    this.#dropUpload()
    this.#sender.close()
  }

  /** Decides at the first fragment, so that a refused client can stop sending. Returns null after answering the request. */
  #admit(head: Uint8Array, bodyBytes: number): Upload | null {
    const request = programIn(head)
    const { service, timers, largeTransfers } = this.#deps
    const { group } = request.section
    const shard = service.shard(group)
    const leaderTime = shard?.leaderTime ?? null
    const { largeProgramBytes } = largeTransfers.sizes
    if (leaderTime === null)
      this.#owner.refuse(request, shard !== null || service.isMapped(group) ? 'NOT_LEADER' : 'WRONG_SHARD')
    else if (bodyBytes > largeProgramBytes)
      this.#owner.reply(request, tooLargeReply(request, leaderTime, bodyBytes, largeProgramBytes))
    else if (this.#reserve(request, bodyBytes)) {
      const deadline = timers.after(TRANSFER_MS_MAX, () => {
        this.#dropUpload()
        this.#owner.refuse(request, 'slow_client')
      })
      return (this.#upload = { request, headBytes: head.length, bodyBytes, deadline })
    }
    return null
  }

  /** Returns false after refusing the request. */
  #reserve(request: ProgramRequest, bodyBytes: number): boolean {
    const { budget } = this.#owner
    if (!budget.take(0)) this.#owner.refuse(request, budget.reasonFor(0))
    else if (this.#deps.largeTransfers.bodies.take(bodyBytes)) return true
    else {
      budget.release(0)
      this.#owner.refuse(request, 'node_requests')
    }
    return false
  }

  #endUpload({ deadline }: Upload): void {
    deadline.cancel()
    this.#owner.budget.release(0)
    this.#upload = null
  }

  #dropUpload(): void {
    if (this.#upload === null) return
    this.#receiver.discard()
    this.#deps.largeTransfers.bodies.release(this.#upload.bodyBytes)
    this.#endUpload(this.#upload)
  }
}

function programIn(head: Uint8Array): ProgramRequest {
  const frame = decodeClientFrame(head)
  const request = frame.type === 'requests' && frame.requests.length === 1 ? frame.requests[0] : undefined
  if (request?.type !== 'program' || request.section.isLarge !== true || request.section.body.length > 0)
    throw new BadFrameError('fragments must carry the body of one large program')
  return request
}

/** The position is zero, which tells the client that the shard has not looked for an earlier attempt. */
function tooLargeReply(
  { requestId }: ProgramRequest,
  leaderTime: number,
  bodyBytes: number,
  bodyBytesMax: number,
): ClientReply {
  const error = limitError(
    'argument_bytes',
    `ERR the command, script or transaction has ${bodyBytes} bytes of arguments, and the limit on its node is ${bodyBytesMax}; send smaller batches, or give the node more memory, which raises the limit; nothing was done`,
  )
  const result = { type: 'program', status: 'tooLarge', reply: encodeLimitError(error) } as const
  return {
    type: 'answers',
    requestId,
    leaderTime,
    answers: [{ type: 'applied', position: positionZero, result }],
  }
}
