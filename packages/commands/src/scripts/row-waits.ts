// Runs one command at a host that waits for rows on disk instead of guessing them (docs/internals/programs.md, "Rows on disk").
import { WAITS } from '@quorate/lua'
import type { CommandContext, KeyCommand } from '../command.ts'
import { CommandError, TooLarge } from '../errors.ts'
import type { RowWaits } from '../host.ts'
import type { Reply } from '../reply.ts'
import { callCommand } from '../table.ts'

/**
 * Works like `callCommand`, but returns `WAITS` if the command has missed a row. The caller must then yield, and call again. Such an
 * attempt leaves no trace and costs no work, so that no limit depends on which rows were in memory.
 */
export function callOrWait(
  command: KeyCommand,
  args: readonly Buffer[],
  context: CommandContext,
  waits: RowWaits,
): Reply | typeof WAITS {
  const { draft, budget } = context
  const { spent } = budget
  let outcome: Reply | CommandError | TooLarge
  waits.beginCommand()
  draft.beginAttempt()
  try {
    outcome = callCommand(command, args, context)
  } catch (error) {
    // A command that has missed a row may have reached a limit only because of that.
    if (!(error instanceof CommandError || error instanceof TooLarge)) throw error
    outcome = error
  }
  if (waits.retractIfMissing()) {
    draft.retractAttempt()
    budget.spent = spent
    return WAITS
  }
  draft.keepAttempt()
  if (outcome instanceof Error) throw outcome
  return outcome
}
