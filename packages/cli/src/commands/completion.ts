// `quorate completion SHELL`: prints a shell completion script for commands, flags and flag values.
import type { Command } from 'commander'
import { examples } from '../usage/help.ts'

/** The scripts call `quorate complete` for suggestions. */
const completeCommand = 'complete'
const name = 'completion'

/**
 * Adds the command, which must be the last one added. The completion library is loaded only when this command runs or a shell requests
 * suggestions.
 */
export async function addCompletion(program: Command, args: readonly string[]): Promise<void> {
  if (args[0] === name || args[0] === completeCommand) {
    const { default: tab } = await import('@bomb.sh/tab/commander')
    tab(program, { completionCommandName: name })
    const added = program.commands.find((command) => command.name() === name)
    added?.description(description).addHelpText('after', help)
  } else program.command(`${name} <shell>`).description(description).addHelpText('after', help)
}

const description = 'print a completion script for bash, zsh, fish or powershell'
const help = examples(
  [
    'source <(quorate completion bash)',
    'enable completion in this shell; add the line to ~/.bashrc to make it permanent',
  ],
  ['quorate completion zsh > "${fpath[1]}/_quorate"', 'install completion for zsh'],
  ['quorate completion fish > ~/.config/fish/completions/quorate.fish', 'install completion for fish'],
)
