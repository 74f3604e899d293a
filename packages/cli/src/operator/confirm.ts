// Asks a person before the cluster is changed.
import type { ClusterView } from '@quorate/client'
import { QuorateError } from '@quorate/protocol'
import { Option, type Command } from 'commander'
import type { CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'

export interface ConfirmOptions {
  readonly yes?: true
}

export const addYes = (command: Command): Command =>
  command.addOption(new Option('-y, --yes', 'do not ask for confirmation; required without a terminal'))

/**
 * Called before a person is asked whether to go on, and before tokens are shown. @throws QuorateError for somebody whom the cluster only lets
 * look.
 */
export function requireAdmin({ onlyLooks }: Pick<ClusterView, 'onlyLooks'>): void {
  if (onlyLooks !== undefined) throw new QuorateError('NOT_ALLOWED', 'not-done', onlyLooks)
}

/**
 * Resolves with null if the command may go on, else with its exit code. Only a clear yes is one.
 * @throws UsageError without a terminal: a script has to say that it means it.
 */
export async function confirmOrExitCode(
  { screen, prompt, err, signal }: Pick<CliContext, 'screen' | 'prompt' | 'err' | 'signal'>,
  { yes }: ConfirmOptions,
): Promise<ExitCode | null> {
  if (yes) return null
  if (!screen.inIsTerminal || !screen.errIsTerminal)
    throw new UsageError(
      'this change needs confirmation, but there is no terminal: nothing was done',
      'add --yes; --dry-run shows what would happen',
    )
  const answer = await prompt('Continue? [y/N] ')
  if (/^\s*y(?:es)?\s*$/i.test(answer ?? '')) return null
  // Nobody has ended the line of the question.
  err(`${answer === null ? '\n' : ''}nothing was changed\n`)
  return signal.aborted ? exitCodes.interrupted : exitCodes.failed
}
