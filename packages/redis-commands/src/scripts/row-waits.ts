// Runs one command at a host that waits for rows on disk instead of guessing them (docs/internals/programs.md, "Rows on disk").
import { WAITS } from '@quorate/lua'
import type { Reply } from '@quorate/protocol'
import { type CommandContext, type KeyCommand, keyOf } from '../command.ts'
import { CommandError, TooLarge } from '../errors.ts'
import type { RowWaits } from '../host.ts'
import type { CountedCommand } from '../lookups.ts'
import { callCommand } from '../table.ts'

/** A command with this many arguments takes longer than a fetch, so it does not run on the guess that its key is missing. */
const MANY_ARGUMENTS = 1_000

/**
 * Works like `callCommand`, but returns `WAITS` if the command has missed a row. The caller must then yield, and call again. Such an
 * attempt leaves no trace and costs no work, so that no limit depends on which rows were in memory.
 */
export function callOrWait(
  command: CountedCommand,
  args: readonly Buffer[],
  context: CommandContext,
  waits: RowWaits,
): Reply | typeof WAITS {
  const { draft, budget } = context
  if (args.length >= MANY_ARGUMENTS && missesKey(command, args, context, waits)) return WAITS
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

/** Asks the host for the key of a single-key command, and leaves no trace in the draft or the budget. */
function missesKey(
  { keyAt }: KeyCommand,
  args: readonly Buffer[],
  context: CommandContext,
  waits: RowWaits,
): boolean {
  const name = keyAt === undefined ? undefined : args[keyAt]
  if (name === undefined) return false
  const { draft, budget } = context
  const { spent } = budget
  waits.beginCommand()
  draft.beginAttempt()
  try {
    draft.get(keyOf(context, name))
  } catch (error) {
    // The command itself reports the error.
    if (!(error instanceof TooLarge || error instanceof CommandError)) throw error
  }
  draft.retractAttempt()
  budget.spent = spent
  return waits.retractIfMissing('all')
}
