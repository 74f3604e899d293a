// Examines what one run in a batch has produced, before the batch admits it.
import assert from 'node:assert/strict'
import { type LaneOutcome, NO_LOOKUPS, type ProgramOutcome } from '@quorate/redis-commands'
import {
  EFFECTS_HEADER_BYTES,
  limits,
  type LoggedProgram,
  loggedProgramBytes,
  programLimits,
  type ProgramResult,
} from '@quorate/protocol'
import { changesOf, type KeyChange } from './program-growth.ts'
import { type ProgramView, tooLarge } from './program-view.ts'

/** Each step yields the keys to fetch before continuing, or an empty list if a program only paused. */
export type Steps<Result> = Generator<readonly Uint8Array[], Result, void>

/** Shows a single program of a bundle as a lane. */
export const asLane = ({
  reply,
  isComplete = false,
  effects,
  events,
  removesFirst,
  work,
  lookups = NO_LOOKUPS,
}: ProgramOutcome): LaneOutcome => ({
  results: [{ reply, isComplete, work }],
  effects,
  events,
  removesFirst,
  work,
  lookups,
})

/** Returns the result of a run that exceeds a limit even in a batch of its own, and otherwise null. */
export function excessOf({ exceeded }: ProgramView, logged: LoggedProgram): ProgramResult | null {
  if (exceeded !== null) return tooLarge(exceeded)
  const replyBytes = logged.result?.reply.length ?? 0
  if (replyBytes > programLimits.storedReplyBytes) return tooLarge('reply_bytes', replyBytes)
  const bytes = EFFECTS_HEADER_BYTES + loggedProgramBytes(logged)
  return bytes > limits.sectionBytes ? tooLarge('written_bytes', bytes) : null
}

/** Waits for the keys that the run has written without reading them. A wrong guess of their sizes would repeat the whole run. */
export function* awaitChanges(
  view: ProgramView,
  outcome: Pick<ProgramOutcome, 'effects'>,
): Steps<KeyChange[]> {
  const waits = view.waits ?? assert.fail('the view does not wait')
  for (;;) {
    waits.beginCommand()
    const changes = changesOf(view, outcome.effects)
    if (!waits.retractIfMissing()) return changes
    yield view.awaited.splice(0)
  }
}
