// The command line of `npm run bench -- run NAME`.
import process from 'node:process'
import { addNamedRuns, EXIT_USAGE } from '@quorate/harness'
import { Command } from 'commander'
import { namedRuns } from './runs.ts'

export function runCommand(): Command {
  const command = new Command('npm run bench -- run')
    .description('measure one feature')
    .exitOverride(({ exitCode }) => process.exit(exitCode === 0 ? 0 : EXIT_USAGE))
  addNamedRuns(command, namedRuns)
  return command
}
