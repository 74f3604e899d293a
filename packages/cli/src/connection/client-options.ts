// The options common to all client commands, and the lifecycle of a command's connection.
import type { CallOptions } from '@quorate/inspection'
import { limits, QuorateError } from '@quorate/protocol'
import { Command, Option } from 'commander'
import { type AccessFlags, resolveAccess, addAccessOptions, rejectTokenInEndpoints } from './access.ts'
import { choiceOption, parseDuration, parseEndpoints } from '../usage/arguments.ts'
import { type ColorChoice, colorChoices, useColor } from '../terminal/color.ts'
import { connectHint } from './connect-hint.ts'
import type { CliCache, CliContext, CodecChoice } from '../context.ts'
import { clientAddresses, devDefaults } from './dev-addresses.ts'
import { connectFailure, type ExitCode, exitCodeOf, exitCodes } from '../exit-code.ts'
import { formatError, type OutputFormat, outputFormats } from '../terminal/output.ts'
import { showProgress } from '../terminal/progress.ts'

export interface OutputOptions {
  readonly output: OutputFormat
  readonly color: ColorChoice
}

export interface ClientOptions extends OutputOptions, AccessFlags {
  readonly endpoints: readonly string[]
  /** The timeout in ms. */
  readonly timeout: number
  /** The value of `--tag-scope`, for commands that declare that flag. */
  readonly tagScope?: string
}

export const tagScopeOption = (): Option =>
  new Option('--tag-scope <prefix>', 'the tagScope of the applications that write the tagged entries')

export function addClientOptions(command: Command): Command {
  command
    .addOption(
      new Option('--endpoints <list>', 'nodes to contact, as host:port,...; one reachable node is enough')
        .env('QUORATE_ENDPOINTS')
        // Default to all three dev nodes, because any of them may be down.
        .default(clientAddresses(devDefaults), 'the quorate dev nodes')
        .argParser(parseEndpoints),
    )
    .addOption(
      new Option('--timeout <duration>', 'timeout for connecting, and for each request with its retries')
        .env('QUORATE_TIMEOUT')
        .default(limits.operationTimeoutMsDefault, '5s')
        .argParser(parseDuration),
    )
  addAccessOptions(command)
  return addOutputOption(command)
}

export function addOutputOption(command: Command): Command {
  return command
    .addOption(
      choiceOption('-o, --output <format>', 'output format', outputFormats)
        .env('QUORATE_OUTPUT')
        .default('table'),
    )
    .addOption(
      choiceOption(
        '--color <when>',
        'when to use colors; auto: on a terminal, unless NO_COLOR is set',
        colorChoices,
      )
        .env('QUORATE_COLOR')
        .default('auto'),
    )
}

/**
 * Allows client options before the command name, as in `quorate -o json get k`. Their raw values are passed to the command, which parses
 * them as its own. An option after the command name takes precedence.
 */
export function addGlobalOptions(program: Command): void {
  const options = addClientOptions(new Command()).options.map(
    ({ flags, description }) => new Option(flags, description),
  )
  for (const option of options) program.addOption(option)
  program.enablePositionalOptions().hook('preAction', (_, command) => {
    for (const option of options) {
      const name = option.attributeName()
      const text: unknown = program.getOptionValue(name)
      if (typeof text !== 'string' || command.getOptionValueSource(name) === 'cli') continue
      if (command.parseOptions([`--${option.name()}`, text]).unknown.length > 0)
        command.error(`error: "${command.name()}" has no option ${option.flags}`)
    }
  })
}

/** Returns whether standard output should be colorized. */
export function useStdoutColor({ screen }: CliContext, { color }: OutputOptions): boolean {
  return useColor(color, screen.outIsTerminal)
}

/** Progress is shown after this delay, before the user starts to wonder whether the command has hung. */
const progressDelayMs = 1000

/** Connects to the cluster, showing progress if it takes long. On failure, the error explains the cause. */
export async function openCache(
  context: CliContext,
  options: ClientOptions,
  call: CallOptions,
  choice: CodecChoice = {},
): Promise<CliCache> {
  const { endpoints, timeout, tagScope } = options
  rejectTokenInEndpoints(endpoints)
  const access = resolveAccess(options, endpoints)
  const waiting = () => `connecting to ${endpoints.join(',')} for up to ${timeout / 1000} s`
  const progress = showProgress(context, waiting, progressDelayMs)
  try {
    return await context.connect(endpoints, {
      ...call,
      ...access,
      ...choice,
      ...(tagScope !== undefined && { tagScope }),
    })
  } catch (error) {
    const hint = error instanceof QuorateError ? connectHint(error.message, options) : null
    if (error instanceof QuorateError && hint !== null)
      throw connectFailure(new QuorateError(error.code, error.outcome, error.message, { cause: error, hint }))
    // A user who named no endpoints may not have a cluster yet.
    const hasCustomEndpoints = endpoints.join() !== clientAddresses(devDefaults).join()
    throw connectFailure(
      error,
      hasCustomEndpoints
        ? null
        : 'start a local cluster with "quorate dev", or use --endpoints to connect to another one',
    )
  } finally {
    progress.end()
  }
}

/** Connects, runs one operation and closes the connection. An error is printed and converted to an exit code. */
export async function withCache(
  context: CliContext,
  options: ClientOptions,
  operate: (cache: CliCache, call: CallOptions) => Promise<ExitCode>,
  choice: CodecChoice = {},
): Promise<ExitCode> {
  const call = { timeout: options.timeout, signal: context.signal }
  return reportFailure(context, options, async () => {
    const cache = await openCache(context, options, call, choice)
    try {
      return await operate(cache, call)
    } finally {
      // Calls are left only if the command has failed or was interrupted, and must then write no more.
      await cache.close({ timeout: 0 })
    }
  })
}

export async function reportFailure(
  context: CliContext,
  { output, color = 'auto' }: Pick<ClientOptions, 'output'> & Partial<OutputOptions>,
  operate: () => Promise<ExitCode>,
): Promise<ExitCode> {
  try {
    return await operate()
  } catch (error) {
    context.err(formatError(error, output, useColor(color, context.screen.errIsTerminal)))
    return context.signal.aborted ? exitCodes.interrupted : exitCodeOf(error)
  }
}
