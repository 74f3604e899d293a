// `quorate-harness` injects faults into a store while clients use it, and checks their history (docs/contributing/harness.md).
import { Command } from 'commander'
import { addCommand } from './real/command-line/add-command.ts'
import { controls } from './real/command-line/controls.ts'
import { matrix } from './real/command-line/matrix.ts'
import { report } from './real/command-line/report.ts'
import { addRunCommand } from './real/command-line/run-command.ts'
import { customTrial } from './real/command-line/trial-run.ts'
import { workloads } from './shared/workload/workloads.ts'
import { nemeses } from './shared/nemesis/nemeses.ts'
import { enterCallerDirectory } from './shared/os/caller-directory.ts'
import { EXIT_USAGE } from './shared/os/errors.ts'
import { announceWaits } from './shared/os/waits.ts'
import { printLine, progress, runMain } from './shared/command-line/output.ts'
import { runs } from './real/named-runs/named-runs.ts'
import { stores } from './real/store/stores.ts'

const program = new Command('quorate-harness')
  .description('inject faults into a store under load, and check the history of its clients')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE))
  // The subcommands of `run` have some of the same flags as `run` itself, so flags after a subcommand's name must be parsed by the
  // subcommand.
  .enablePositionalOptions()

addRunCommand(program, customTrial, runs)

program
  .command('list')
  .description('list named runs, workloads, nemeses and systems')
  .action(() => {
    for (const [title, items] of Object.entries({ runs, workloads, nemeses, systems: stores })) {
      printLine(`${title}:`)
      for (const { name, about } of items) printLine(`  ${name.padEnd(14)} ${about}`)
    }
  })

program
  .command('report <dir>')
  .description('regenerate the HTML report of a run')
  .action((directory: string) => printLine(report(directory)))

addCommand(program, matrix)
addCommand(program, controls)
program.showHelpAfterError('to start a run, a nemesis or a workload, type: npm run harness -- run NAME')

await runMain(async () => {
  enterCallerDirectory()
  announceWaits(progress)
  await program.parseAsync()
  return Number(process.exitCode ?? 0)
})
