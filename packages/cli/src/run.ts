// Assembles and runs the CLI program. Usage errors result in exit code 2.
import process from 'node:process'
import { escapeText } from '@quorate/inspection'
import { buildVersion } from '@quorate/runtime'
import { Command, CommanderError } from 'commander'
import { addBackup } from './commands/backup.ts'
import { addBench } from './commands/bench.ts'
import { addCertificate } from './commands/certificate.ts'
import { addClients } from './commands/clients.ts'
import { addCompletion } from './commands/completion.ts'
import { addConfig } from './commands/config.ts'
import { addCopy } from './commands/copy.ts'
import { addDel } from './commands/del.ts'
import { addDev } from './commands/dev.ts'
import { addDoctor } from './commands/doctor.ts'
import { addEvents } from './commands/events.ts'
import { addExport } from './commands/export.ts'
import { addFinalizeUpgrade } from './commands/finalize-upgrade.ts'
import { addGet } from './commands/get.ts'
import { addHealth } from './commands/health.ts'
import { addHot } from './commands/hot.ts'
import { addImport } from './commands/import.ts'
import { addIncr } from './commands/incr.ts'
import { addInvalidate } from './commands/invalidate.ts'
import { addLocate } from './commands/locate.ts'
import { addLock } from './commands/lock.ts'
import { addMoves } from './commands/moves.ts'
import { addNode } from './commands/node.ts'
import { addNodes } from './commands/nodes.ts'
import { addRebalance } from './commands/rebalance.ts'
import { addRing } from './commands/ring.ts'
import { addRecover } from './commands/recover.ts'
import { addRedis } from './commands/redis.ts'
import { addReplay } from './commands/replay.ts'
import { addRestore } from './commands/restore.ts'
import { addScan } from './commands/scan.ts'
import { addServe } from './commands/serve.ts'
import { addSet } from './commands/set.ts'
import { addShard } from './commands/shard.ts'
import { addShards } from './commands/shards.ts'
import { addStatus } from './commands/status.ts'
import { addToken } from './commands/token.ts'
import { addTop } from './commands/top.ts'
import { addPersist, addTouch } from './commands/touch.ts'
import { addWatch } from './commands/watch.ts'
import { normalizeEnvironment } from './config/environment.ts'
import { addGlobalOptions } from './connection/client-options.ts'
import type { AddCommand, CliContext } from './context.ts'
import { type ExitCode, exitCodeOf, exitCodes } from './exit-code.ts'
import { usageHintsFor, addUsageHints } from './usage/usage-hints.ts'
import { formatError } from './terminal/output.ts'
import { redactErrors } from './terminal/redact-errors.ts'

export type { CliContext } from './context.ts'

const running = [addDev, addServe, addConfig, addCertificate]
const data = [
  addGet,
  addSet,
  addDel,
  addInvalidate,
  addIncr,
  addTouch,
  addPersist,
  addScan,
  addWatch,
  addLock,
  addExport,
  addImport,
  addBackup,
  addRestore,
  addCopy,
]
const reading = [
  addStatus,
  addHealth,
  addDoctor,
  addEvents,
  addClients,
  addHot,
  addNodes,
  addShards,
  addMoves,
  addRing,
  addLocate,
  addTop,
  addBench,
  addReplay,
]
const changing = [addNode, addRebalance, addShard, addToken, addRedis, addFinalizeUpgrade, addRecover]
const setUp = 'Setting up:'
/** The commands grouped by their `--help` heading, in display order. */
const groups: Readonly<Record<string, readonly AddCommand[]>> = {
  [setUp]: running,
  'Working with data:': data,
  'Looking at a cluster:': reading,
  'Changing a cluster:': changing,
}

/** Runs one command line (without `node quorate`) and resolves with its exit code; never rejects. */
export async function run(args: readonly string[], given: CliContext): Promise<ExitCode> {
  const context = redactErrors(given, args, process.env)
  let code: ExitCode = exitCodes.done
  const program = await createProgram(args, context, (finished) => {
    code = finished
  })
  try {
    await program.parseAsync(args, { from: 'user' })
    return code
  } catch (error) {
    // Commander has already printed its own errors.
    if (!(error instanceof CommanderError)) context.err(formatError(error, 'table'))
    const hints = await usageHintsFor(error, { program, args, parses: (line) => parses(line, context) })
    for (const hint of hints) context.err(`hint: ${escapeText(hint)}\n`)
    return exitCodeOf(error)
  }
}

/** Resolves with true if the program accepts the arguments. It prints nothing, and stops before the command would run. */
async function parses(args: readonly string[], context: CliContext): Promise<boolean> {
  const program = await createProgram([], { ...context, out: ignore, err: ignore }, ignore)
  program.hook('preAction', () => {
    throw new CommanderError(exitCodes.done, 'quorate.parsed', 'the arguments are valid')
  })
  return program.parseAsync(args, { from: 'user' }).then(
    () => true,
    (error: unknown) => exitCodeOf(error) === exitCodes.done,
  )
}

const ignore = (): void => undefined

/** Returns the program with all its commands. The command that runs passes its exit code to `finish`. */
export async function createProgram(
  args: readonly string[],
  context: CliContext,
  finish: (code: ExitCode) => void,
): Promise<Command> {
  const serviceVariables = normalizeEnvironment(process.env)
  // Configure output and exit handling first, because commands only inherit settings made before they are added.
  const program = new Command('quorate')
    .description('a cache that is never wrong: sharded, Raft-replicated, linearizable')
    .version(buildVersion)
    .exitOverride()
    .configureOutput({ writeOut: context.out, writeErr: (text) => context.err(escapeText(text)) })
    .showHelpAfterError('(add --help for usage)')
    .hook('preAction', (_, command) => {
      for (const { envVar = '' } of command.options)
        if (serviceVariables.includes(envVar))
          context.err(`${envVar} is ignored: it was set by Kubernetes for a service named quorate\n`)
    })
  addGlobalOptions(program)
  for (const [heading, commands] of Object.entries(groups)) {
    program.commandsGroup(heading)
    for (const add of commands) add(program, context, finish)
  }
  program
    .command('version', { hidden: true })
    .description('print the version, as --version does')
    .action(() => context.out(`${buildVersion}\n`))
  program.commandsGroup(setUp).helpCommand(true)
  await addCompletion(program, args)
  addUsageHints(program)
  return program
}
