// The causes of errors on which the port acts.
import { ErrorReply } from '@quorate/protocol'
import { crossSlot } from '@quorate/redis-commands'

export type ErrorCause = 'notAllowed' | 'crossSlot'

/** An error that Quorate has worded, and no script. */
export class ErrorWithCause extends ErrorReply {
  readonly cause: ErrorCause | null

  constructor(text: string, cause: ErrorCause | null) {
    super(text)
    this.cause = cause
  }
}

/** An error that a script has returned or raised. Its text may hold keys and values, so it must stay out of the log. */
export class ScriptError extends ErrorReply {}

/** Leaders send an error as its text, which begins with Redis's code. */
const causesByCode: ReadonlyMap<string | undefined, ErrorCause> = new Map([
  ['NOPERM', 'notAllowed'],
  ['CROSSSLOT', 'crossSlot'],
])

/** Decodes the error of a program. The caller must know that no script has made it. */
export function withCause(error: ErrorReply): ErrorReply {
  const cause = causesByCode.get(error.text.split(' ', 1)[0])
  return cause === undefined ? error : new ErrorWithCause(error.text, cause)
}

/** Returns null for any other error, and for a reply that is no error. */
export const causeOf = (reply: unknown): ErrorCause | null =>
  reply instanceof ErrorWithCause ? reply.cause : reply === crossSlot ? 'crossSlot' : null
