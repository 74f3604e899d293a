// The errors about kept removals. A key can be a secret, so none of their messages has one.
import { QuorateError, type RemovalTarget } from '@quorate/protocol'
import { namedError } from '../api/named-error.ts'
import type { Key } from '../api/options.ts'
import { PENDING_KEYS_MAX } from '../limits.ts'

/** The outcome is `unknown` even if the first attempt was not done, because a repeat will probably take effect. */
export function keptRemovalError(cause: QuorateError, target: RemovalTarget): QuorateError {
  const limit =
    typeof target === 'number'
      ? ', unless the key is written first'
      : target === 'loaded'
        ? ', but only of a value from getOrSet or Keyv'
        : ''
  const message = `${cause.message}; the client repeats the removal${limit}`
  const kept = new QuorateError(cause.code, 'unknown', message, { cause, hint: cause.hint })
  return cause.operation === undefined ? kept : namedError(kept, cause.operation, cause.key)
}

/** Returns the error of a read whose repeat has failed. The read itself has changed nothing, whatever became of the repeat. */
export function unreadError(cause: QuorateError): QuorateError {
  return new QuorateError(cause.code, 'not-done', cause.message, { cause, hint: cause.hint })
}

export function removalOverflowError(): QuorateError {
  const message = `${PENDING_KEYS_MAX} keys wait for their removal, so the client does not repeat further removals that fail`
  return new QuorateError('OVERLOADED', 'not-done', message, {
    hint: 'their old values return with the cluster: delete them again then, or give the entries tags and invalidate those',
  })
}

export function refusedRemovalError(cause: QuorateError): QuorateError {
  return new QuorateError(cause.code, 'not-done', `cannot repeat a failed removal: ${cause.message}`, {
    cause,
    hint: 'the key may keep its old value, so delete it again; a repeat needs a token that may write the key',
  })
}

export function rewrittenError(): QuorateError {
  const message =
    'the repeat of a failed removal has left a key alone, because it was written in the meantime'
  return new QuorateError('CONFLICT', 'not-done', message, {
    hint: 'a session whose destroy has failed may still exist: destroy it again',
  })
}

export function lostRemovalsError(keys: readonly Key[]): QuorateError {
  const count = keys.length === 1 ? 'a key' : `${keys.length} keys`
  return new QuorateError('CLOSED', 'unknown', `the client was closed before it could remove ${count}`, {
    // Loggers print the enumerable fields.
    cause: Object.defineProperty({}, 'keys', { value: keys }),
    hint: 'other clients may read old values: delete error.cause.keys when the cluster is back; close({ timeout }) waits longer',
  })
}
