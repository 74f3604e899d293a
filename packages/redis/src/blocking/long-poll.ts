// Waits for data with a read-only program, which the leader holds for up to a second. Waiting therefore writes nothing to the log.
import { QuorateError } from '@quorate/client'
import { isEmptyReply } from '@quorate/redis-commands'
import type { Context } from '../context.ts'
import { type PreparedCommand, programOf } from '../programs/prepare.ts'
import { runOne } from '../programs/run-program.ts'
import type { CommandReply } from '../protocol/reply.ts'
import { sleep } from '../state/port-runtime.ts'

/** The minimum time between polls. A failing cluster may answer immediately. */
export const INTERVAL_MS_MIN = 100

/** The errors that a retry cannot fix. All other errors come from elections, slot moves or overload. */
const PERMANENT_CODES = new Set([
  'NOT_ALLOWED',
  'CLOSED',
  'KEY_INVALID',
  'ARGUMENT_INVALID',
  'DISK_FULL',
  'MIXED_VERSIONS',
  'WRONG_CLUSTER',
])

/** Returns true if the error is temporary and the operation had no effect. */
export const isTransient = (error: unknown): boolean =>
  error instanceof QuorateError && error.outcome === 'not-done' && !PERMANENT_CODES.has(error.code)

/** Repeats a read until it finds something. Resolves with null once `isWanted` returns false. */
export async function longPoll(
  context: Context,
  command: PreparedCommand,
  isWanted: () => boolean,
): Promise<CommandReply> {
  const { clock, timers } = context.runtime
  while (isWanted()) {
    const nextAt = clock.monotonicMs() + INTERVAL_MS_MIN
    try {
      const reply = await runOne(context, { ...programOf([command], context), blocksIfEmpty: true })
      if (!isEmptyReply(reply)) return reply
    } catch (error) {
      if (!isTransient(error)) throw error
    }
    if (clock.monotonicMs() < nextAt) await sleep(timers, nextAt - clock.monotonicMs())
  }
  return null
}
