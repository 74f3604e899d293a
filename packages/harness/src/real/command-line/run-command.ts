// The word after `quorate-harness run` may name a run, a nemesis, a workload or a system.
import type { Command } from 'commander'
import { nemesesAndFaults } from '../../shared/nemesis/nemeses.ts'
import { HarnessUsageError } from '../../shared/os/errors.ts'
import { progress } from '../../shared/command-line/output.ts'
import { stores } from '../store/stores.ts'
import { workloads } from '../../shared/workload/workloads.ts'
import { addCommand, addNamedRuns } from './add-command.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'

const CHOICES = { nemesis: nemesesAndFaults, workload: workloads, system: stores }

/** Adds `trial` as a command, with `runs` as its subcommands. A named run wins over a nemesis or workload of the same name. */
export function addRunCommand(program: Command, trial: NamedRun, runs: readonly NamedRun[]): void {
  const run = addCommand(program, trial)
    .argument('[names...]', 'nemeses, workloads or a system: `run partition` is `run --nemesis partition`')
    .hook('preSubcommand', (parent, named) => {
      const name = named.name()
      if (parent.options.some((option) => parent.getOptionValueSource(option.attributeName()) === 'cli'))
        throw new HarnessUsageError(
          `flags must follow the name of the run; see quorate-harness run ${name} --help`,
        )
      const flag = flagFor(name)
      if (flag !== undefined)
        progress(`${name} is a named run; for the ${flag}, type: npm run harness -- run --${flag} ${name}`)
    })
    .hook('preAction', (parent, chosen) => {
      if (chosen === parent) applyNames(parent)
    })
  addNamedRuns(run, runs)
  run.showHelpAfterError('see `quorate-harness run --help` for flags and named runs')
}

/** Adds each name to its flag. A name replaces the flag's default, but not a value that the user gave. */
function applyNames(run: Command): void {
  for (const name of run.args.flatMap((names) => names.split(','))) {
    const flag = flagFor(name)
    if (flag === undefined)
      throw new HarnessUsageError(
        `no nemesis, workload or system is named ${name}; for these and the named runs, type: npm run harness -- list`,
      )
    const given = run.getOptionValueSource(flag) === 'cli' ? [String(run.getOptionValue(flag))] : []
    run.setOptionValueWithSource(flag, [...given, name].join(), 'cli')
  }
}

const flagFor = (name: string): string | undefined =>
  Object.entries(CHOICES).find(([, choices]) => choices.some((one) => one.name === name.toLowerCase()))?.[0]
