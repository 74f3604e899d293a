// The ways in which a command fails.
import { ErrorReply, type LargeProgramLimits, limits, NULL_ARRAY, quotedKey } from '@quorate/protocol'
import { limitError, memoryAdvice } from './limit-errors.ts'
import { REPLY_BYTES_MAX, REPLY_VALUES_MAX } from './reply-size.ts'

/** Ends a command, and undoes its writes. A script can catch it. */
export class CommandError extends Error {
  /** The error reply to send to the client. */
  readonly failure: ErrorReply

  constructor(reason: string | ErrorReply) {
    const failure = typeof reason === 'string' ? new ErrorReply(reason) : reason
    super(failure.text)
    this.failure = failure
  }
}

/** An error that also aborts and rolls back the enclosing script and transaction. */
export class TransactionAbort extends CommandError {}

/**
 * Ends a program as `tooLarge`, without effects, so that its caller can send it again as a large one. It is no `CommandError`, because a
 * script or transaction that caught it would commit a result that Redis never gives.
 */
export class TooLarge extends Error {
  /** Names the limit. */
  readonly failure: ErrorReply

  constructor(failure: ErrorReply) {
    super(failure.text)
    this.failure = failure
  }
}

/** The error for keys in different slots. Its first sentence matches Redis's, because client libraries look for it. */
export const crossSlot: ErrorReply = new ErrorReply(
  "CROSSSLOT Keys in request don't hash to the same slot. Give them one {hash tag}, or use the plain Redis port",
)

/** Takes the place of `crossSlot` at the plain port. */
export const crossDatabase: ErrorReply = new ErrorReply(
  'ERR a command, a script or a transaction can use the keys of only one database',
)

/** The error for a key outside the program's slot. It also aborts and rolls back the calling script. */
export class CrossSlotError extends CommandError {
  readonly key: Buffer

  constructor(key: Buffer, failure: ErrorReply = crossSlot) {
    super(failure)
    this.key = key
  }
}

export const wrongType: ErrorReply = new ErrorReply(
  'WRONGTYPE Operation against a key holding the wrong kind of value',
)
/** The port cannot check whether an entry with tags was invalidated, so no command shows its value. */
export const taggedEntry: ErrorReply = new ErrorReply(
  `${wrongType.text}: it has tags, so only Quorate's own client can read it`,
)
export const overflow: ErrorReply = new ErrorReply('ERR increment or decrement would overflow')
export const wrongKeyLength: ErrorReply = new ErrorReply(
  `ERR a key must be 1 to ${limits.keyBytes} bytes long`,
)
export const valueTooLarge: ErrorReply = limitError(
  'value_bytes',
  `ERR a value must not exceed ${limits.largeValueBytes} bytes`,
)
export const valuesTooLarge: ErrorReply = limitError(
  'reply_bytes',
  `ERR the values exceed ${REPLY_BYTES_MAX} bytes in total`,
)
export const repliesTooLarge: ErrorReply = limitError(
  'reply_bytes',
  `ERR the replies exceed ${REPLY_BYTES_MAX} bytes in total`,
)
export const tooManyValues = (valuesMax: number, large?: LargeProgramLimits): ErrorReply =>
  limitError(
    'reply_bytes',
    `ERR the replies exceed ${valuesMax} values in total${large === undefined ? '' : `; ask for fewer${memoryAdvice('reply_bytes', large)}`}`,
  )
export const tooManyReplies: ErrorReply = tooManyValues(REPLY_VALUES_MAX)
export const noScript: ErrorReply = new ErrorReply('NOSCRIPT No matching script. Please use EVAL.')

export const wrongArgumentCount = (name: string): ErrorReply =>
  new ErrorReply(`ERR wrong number of arguments for '${name}' command`)

export const notAllowed = (action: string): TransactionAbort =>
  new TransactionAbort(`NOPERM the token is not allowed to ${action}; nothing was done`)

/** The key is converted because each character of an error reply stands for one byte. */
export const keyNotAllowed = (access: 'read' | 'write', key: Buffer): TransactionAbort =>
  notAllowed(`${access} the key ${Buffer.from(quotedKey(key)).toString('latin1')}`)

/** Returns true if a blocked client must go on waiting. As in Redis, a key of another type does not end its wait. */
export const isEmptyReply = (reply: unknown): boolean =>
  reply === 0 || reply === NULL_ARRAY || (reply instanceof ErrorReply && reply.text === wrongType.text)
