// The limits on the size of replies, and how that size is counted.
import {
  BigNumberReply,
  DoubleReply,
  ErrorReply,
  type LargeProgramLimits,
  MapReply,
  PackedReply,
  PairsReply,
  type Reply,
  SetReply,
  StatusReply,
  VerbatimReply,
} from '@quorate/protocol'

/** The maximum size of one reply. */
export const REPLY_BYTES_MAX = 67_108_864
/** The maximum number of elements in the reply to a transaction. Even an empty element takes memory and time to encode. */
export const REPLY_VALUES_MAX = 1_048_576

/** The memory of a reply depends on its number of values too, so a large program may have one value for this many bytes of its limit. */
const LARGE_BYTES_PER_VALUE = 24

/** The values that a large program may return, or that one of its commands may hold: about three million with the highest limits. */
export const largeValuesMax = ({ replyBytes }: LargeProgramLimits): number =>
  Math.max(REPLY_VALUES_MAX, Math.floor(replyBytes / LARGE_BYTES_PER_VALUE))

/** Adds up the approximate size of replies. */
export class ReplySize {
  bytes = 0
  values = 0

  add(reply: Reply): this {
    if (typeof reply === 'string' || Buffer.isBuffer(reply)) this.bytes += reply.length
    else if (typeof reply !== 'object' || reply === null) this.bytes += 1
    else if (reply instanceof StatusReply || reply instanceof ErrorReply) this.add(reply.text)
    else if (reply instanceof DoubleReply) this.add(reply.printed)
    else if (reply instanceof BigNumberReply) this.add(reply.digits)
    else if (reply instanceof VerbatimReply) this.add(reply.formatted)
    else if (reply instanceof MapReply) this.add(reply.entries)
    else if (reply instanceof PairsReply) this.add(reply.pairs)
    else if (reply instanceof SetReply) this.add(reply.members)
    else if (reply instanceof PackedReply) {
      this.bytes += reply.contentBytes
      // A pair counts as a value of its own.
      this.values += reply.count * (reply.aggregate === 'map' || reply.aggregate === 'pairs' ? 1.5 : 1)
    } else {
      this.values += reply.length
      for (const each of reply) this.add(each)
    }
    return this
  }
}
