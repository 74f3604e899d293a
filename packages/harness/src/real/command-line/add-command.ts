// Turns named runs into subcommands. A run leaves its result in `process.exitCode`.
import { type Command, Option } from 'commander'
import { addFlags, type FlagTable, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'

export function addNamedRuns(parent: Command, runs: readonly NamedRun[]): void {
  for (const named of runs) {
    const command = addCommand(parent, named)
    // Accept `--system` as an alias of `--install`, as the npm scripts do.
    if ('install' in named.flags)
      command.addOption(new Option('--system').implies({ install: true }).hideHelp())
  }
}

export function addCommand(parent: Command, named: NamedRun): Command {
  const command = parent.command(named.name).description(named.about)
  if (named.operand !== undefined) command.argument(...named.operand)
  if (named.forwardsArguments === true) command.helpOption(false).allowUnknownOption().allowExcessArguments()
  addFlags(command, named.flags)
  return command.action(async () => {
    process.exitCode = await named.run(command.opts<Values<FlagTable>>(), command.args)
  })
}
