// Prompts the user for confirmation before the cluster is changed.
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
 * Called before prompting for confirmation and before listing tokens.
 * @throws QuorateError if the caller may only view the cluster.
 */
export function requireAdmin({ onlyLooks }: Pick<ClusterView, 'onlyLooks'>): void {
  if (onlyLooks !== undefined) throw new QuorateError('NOT_ALLOWED', 'not-done', onlyLooks)
}

/**
 * Resolves with null if the command may proceed, or else with its exit code. Only an explicit yes confirms.
 * @throws UsageError if there is no terminal, because scripts must pass `--yes`.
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
  // Without an answer, the cursor is still on the prompt line, so add a newline.
  err(`${answer === null ? '\n' : ''}nothing was changed\n`)
  return signal.aborted ? exitCodes.interrupted : exitCodes.failed
}
