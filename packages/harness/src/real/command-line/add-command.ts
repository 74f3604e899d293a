// Turns named runs into subcommands. A run leaves its result in `process.exitCode`.
import type { Command } from 'commander'
import { addFlags, type FlagTable, type Values } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'

export function addNamedRuns(parent: Command, runs: readonly NamedRun[]): void {
  for (const named of runs) addCommand(parent, named)
}

export function addCommand(parent: Command, named: NamedRun): Command {
  const command = parent.command(named.name).description(named.about)
  if (named.operand !== undefined) command.argument(...named.operand)
  addFlags(command, named.flags)
  return command.action(async () => {
    process.exitCode = await named.run(command.opts<Values<FlagTable>>(), command.args)
  })
}
