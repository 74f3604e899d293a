// The reasons for `OVERLOADED`. Error messages, the metric `quorate_overloaded_total` and the table in docs/guide/errors.md are all derived
// from this file.
import type { ByteReader } from '../bytes/byte-reader.ts'
import type { ByteWriter } from '../bytes/byte-writer.ts'
import { type ErrorCode, errorCodes, QuorateError } from './errors.ts'

/**
 * The names are sent to clients and used as metric labels, so they must not change. The messages reach Redis clients, so they must be
 * ASCII.
 */
export const overloadReasons = {
  client_requests: {
    cause: 'this client has too many operations in flight',
    advice: 'wait for answers before you start more operations',
  },
  /** Public names say *share* for a client's quota in fair queuing, and *held* or *held back* for throttled. */
  fair_share: {
    cause: 'the node is busy, and this client has exceeded its fair share',
    advice: 'keep at most a few thousand operations in flight, or use a longer timeout',
  },
  slow_client: {
    cause: 'this client is not reading its answers fast enough',
    advice: "read fewer large values at once, and check the application's network and event loop",
  },
  read_too_large: {
    cause: 'the answer to one read would be too large',
    advice: 'read fewer keys at once',
  },
  node_requests: {
    cause: 'the node has too many pending requests from all clients combined',
    advice: 'find the busiest clients with `quorate clients`, and look for slow nodes with `quorate doctor`',
  },
  read_deadline: {
    cause: 'the node could not start the read in time',
    advice: 'find the busiest clients with `quorate clients`, or use a longer timeout',
  },
  write_queue: {
    cause: 'writes arrive faster than the shard commits them',
    advice: 'write fewer bytes at once, and look for slow disks or links with `quorate doctor`',
  },
  checkpoint_lag: {
    cause: 'the node has reached its memory limit for changes that await a checkpoint',
    advice: 'write more slowly, or give the node a faster disk or more memory',
  },
  disk_reserve: {
    cause: 'the disk is full, and the node is still freeing the space of earlier pops and moves',
    advice: 'try again, and free up disk space on the nodes',
  },
  stored_answers: {
    cause: 'the shard stores too many answers that clients have not acknowledged',
    advice: 'keep fewer writes in flight that return large values, and close unused clients',
  },
  stored_replies: {
    cause: 'the shard stores too many large replies that their callers have not read',
    advice: 'take fewer elements with one call, and look for nodes that crash or lose their connections',
  },
  near_invalidation: {
    cause: 'too many reads are waiting for near caches to confirm an invalidation',
    advice: 'look for a stalled application with a near cache',
  },
  eviction: {
    cause: 'the shard is at its size limit, and eviction has not freed enough space',
    advice: 'write smaller values or fewer at once, or raise maxBytes',
  },
  protected_entries: {
    cause:
      "entries with `evict: false` would exceed a tenth of their shard's share of the size limit, or a Redis database is full",
    advice:
      'delete some of them, spread them over more hash tags, or raise maxBytes; a database that is a cache may evict instead (`quorate redis --eviction-policy NUMBER=allkeys-lru`); `quorate doctor` shows the sizes',
  },
  cache_full: {
    cause: 'the shard is full, and the cache has the policy `noeviction`',
    advice: 'delete keys, or raise maxBytes',
  },
  not_ready: {
    cause: 'the shard is changing its leader, moving slots, or waiting for the cluster to raise its level',
    advice: 'try again; if the error persists, run `quorate status`',
  },
  connection_limit: {
    cause: 'the node has reached its limit of client connections',
    advice: 'share one client in each process, and close unused clients',
  },
  lock_limit: {
    cause: 'too many locks are held or waited for',
    advice: 'hold and wait for fewer locks at once',
  },
  watch_limit: {
    cause: 'the node has reached its limit of watch streams',
    advice:
      'a prefix watch uses one stream per shard: close some watches, or watch one prefix instead of many keys',
  },
  pubsub_limit: {
    cause: 'there are too many subscriptions or pending messages',
    advice: 'subscribe to fewer channels, or publish more slowly',
  },
  admin_limit: {
    cause: 'too many backups or cluster changes are in progress',
    advice: 'wait for the running ones to finish',
  },
} as const

export type OverloadReason = keyof typeof overloadReasons

export const isOverloadReason = (text: string): text is OverloadReason => Object.hasOwn(overloadReasons, text)

/** An error code as sent on the wire. Only `OVERLOADED` has a reason, and only for a client that announced `FEATURE_OVERLOAD_REASONS`. */
export interface CodeWithReason {
  readonly code: ErrorCode
  readonly reason?: OverloadReason
}

/**
 * Returns the cause, followed by the reason's name so that users can look it up. Pass `cause` to override the default text, for example to
 * include a number.
 */
export function describeOverload(
  reason: OverloadReason,
  cause: string = overloadReasons[reason].cause,
): string {
  return `${cause} (${reason})`
}

export function overloadError(reason: OverloadReason, cause?: string): QuorateError {
  const hint = overloadReasons[reason].advice
  return new QuorateError('OVERLOADED', 'not-done', describeOverload(reason, cause), { hint })
}

/** The maximum length of a code including its reason, in ASCII. */
export const CODE_BYTES = 64

export function writeCode(writer: ByteWriter, { code, reason }: CodeWithReason): void {
  writer.text(reason === undefined ? code : `${code}:${reason}`, CODE_BYTES, 'code')
}

/** Drops a reason that this version does not know, so that later versions can add reasons without a new feature bit. */
export function readCode(reader: ByteReader): CodeWithReason {
  const text = reader.text(CODE_BYTES)
  if (!text.startsWith('OVERLOADED:'))
    return { code: errorCodes.find((code) => code === text) ?? reader.fail('unknown error code') }
  const reason = text.slice('OVERLOADED:'.length)
  return isOverloadReason(reason) ? { code: 'OVERLOADED', reason } : { code: 'OVERLOADED' }
}
