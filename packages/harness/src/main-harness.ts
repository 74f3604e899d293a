// `quorate-harness`: hurts a store while clients use it, and judges what they saw.
import { Command } from 'commander'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { planCells } from './command/cells.ts'
import { runControls } from './command/controls.ts'
import { NotHereError, UsageError } from './process/refusal.ts'
import { runMatrix } from './command/matrix.ts'
import { number, seedOfNow } from './command/numbers.ts'
import { needPrograms } from './command/programs.ts'
import { report } from './command/report.ts'
import { runCommand, type RunFlags } from './command/run-command.ts'
import { workloads } from './workload/workloads.ts'
import { nemeses } from './nemesis/nemeses.ts'
import { EXIT_SKIPPED, printLine, progress } from './process/report.ts'
import { stores } from './store/stores.ts'

const EXIT_USAGE = 2

const program = new Command('quorate-harness')
  .description('hurts a store while clients use it, and judges what they saw')
  .exitOverride((error) => process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE))

program
  .command('run')
  .description('one run; 0: ok, 1: a wrong result or a run that proves nothing, 3: not decided')
  .option('--workload <names>', 'what clients do: names of `list`, or modules (./mine.mjs)', 'register')
  .option('--nemesis <names>', 'what goes wrong in one run, also none or all', 'crash')
  .option('--system <name>', 'the store', 'quorate')
  .option('--nodes <count>', 'machines (default: 3, or what the nemeses need)', number(1, 9))
  .option('--clients <count>', 'clients of each workload', number(1, 1_000), 8)
  .option('--time <seconds>', 'how long clients work', number(5, 86_400), 60)
  .option('--seed <number>', 'of all chance; time itself is not repeated', number(0, 2 ** 32), seedOfNow())
  .option(
    '--recovery <seconds>',
    'the longest time from healing until all keys are served',
    number(1, 600),
    15,
  )
  .option('--out <dir>', 'where results go (default: a new directory)')
  .option('--install', 'install missing Debian packages', process.env['CI'] === 'true')
  .action(async (flags: RunFlags) => {
    process.exitCode = await runCommand(flags)
  })

program
  .command('list')
  .description('workloads, nemeses and systems')
  .action(() => {
    for (const [title, parts] of Object.entries({ workloads, nemeses, systems: stores })) {
      printLine(`${title}:`)
      for (const { name, about } of parts) printLine(`  ${name.padEnd(14)} ${about}`)
    }
  })

program
  .command('report <dir>')
  .description('makes the page of a run anew')
  .action((directory: string) => printLine(report(directory)))

program
  .command('matrix')
  .description(
    'each workload under two nemeses, and each nemesis with two workloads; goes on where it stopped',
  )
  .option('--out <dir>', 'where results are', path.join(tmpdir(), 'quorate-harness-matrix'))
  .option('--time <seconds>', 'how long clients work in each run', number(5, 86_400), 30)
  .option('--only <text>', 'runs whose workload or nemesis has this name')
  .option('--install', 'install missing Debian packages', process.env['CI'] === 'true')
  .action(matrix)

interface MatrixFlags {
  readonly out: string
  readonly time: number
  readonly only?: string
  readonly install: boolean
}

async function matrix({ out, time, only, install }: MatrixFlags): Promise<void> {
  const cells = planCells(names(workloads), names(nemeses)).filter(
    ({ workload, nemesis }) => only === undefined || workload === only || nemesis === only,
  )
  if (cells.length === 0) throw new UsageError(`no workload and no nemesis is named ${only}`)
  needPrograms(nemeses, install)
  const isGood = await runMatrix({ cells, out, time, say: printLine })
  process.exitCode = isGood ? 0 : 1
}

program
  .command('controls')
  .description('whether the harness can see: etcd has to come out right, and stores that are wrong, wrong')
  .option('--out <dir>', 'where results are', path.join(tmpdir(), 'quorate-harness-controls'))
  .option('--time <seconds>', 'how long clients work in each run', number(5, 86_400), 30)
  .option('--install', 'install missing Debian packages', process.env['CI'] === 'true')
  .action(async ({ out, time, install }: Omit<MatrixFlags, 'only'>) => {
    needPrograms([...stores, ...nemeses], install)
    const isGood = await runControls({ out, time, say: printLine })
    process.exitCode = isGood ? 0 : 1
  })

const names = (parts: readonly { readonly name: string }[]): string[] => parts.map(({ name }) => name)

for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(130))
try {
  await program.parseAsync()
} catch (error) {
  const isToldWhy = error instanceof UsageError || error instanceof NotHereError
  progress(isToldWhy ? error.message : String(error instanceof Error ? (error.stack ?? error) : error))
  process.exitCode =
    error instanceof UsageError ? EXIT_USAGE : error instanceof NotHereError ? EXIT_SKIPPED : 1
}
// Nodes that a failure left behind would keep this process alive; the `exit` event kills them.
process.exit()
