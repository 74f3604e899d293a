// `quorate health`
import process from 'node:process'
import { type Command, Option } from 'commander'
import { type CallOptions, listNodes } from '@quorate/inspection'
import { resolveAccess } from '../connection/access.ts'
import { parseAddressArgument } from '../usage/arguments.ts'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { colorize } from '../terminal/color.ts'
import { connectHint } from '../connection/connect-hint.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes } from '../exit-code.ts'
import { type HealthVerdict, healthVerdictOf } from '../operator/cluster-health.ts'
import { examples } from '../usage/help.ts'
import { healthOfNode, localNodeAddress } from '../one-node/health.ts'
import { printOne } from '../terminal/output.ts'
import { type Cell, formatTable } from '../terminal/table.ts'

export const addHealth: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('health'))
    .description('check every node and shard; exits 5 if any check fails')
    .addHelpText(
      'after',
      examples(
        ['quorate health', 'print each check and the overall result'],
        ['until quorate health >/dev/null 2>&1; do sleep 1; done', 'wait until the cluster is healthy'],
        ['quorate health --node', 'readiness probe: check that the local node is alive and ready'],
        ['quorate health --node 10.0.0.1:7600 --alive', 'liveness probe: check only that the node is alive'],
      ),
    )
    .addOption(
      new Option(
        '--node [host:port]',
        'check only this node, at its operator or client port, within 1s (default: QUORATE_HTTP, QUORATE_LISTEN)',
      ).argParser(parseAddressArgument),
    )
    .addOption(
      new Option('--alive', 'check only that the node is alive, ready or not').implies({ node: true }),
    )
    .action(async (options: HealthFlags, command: Command) => {
      const { node, endpoints, timeout } = options
      if (node === undefined)
        return finish(
          await withCache(context, options, (cache, call) => healthOfCluster(context, options, cache, call)),
        )
      const address = node === true ? localNodeAddress(process.env, endpoints[0] ?? '') : node
      const hasExplicitTimeout = command.getOptionValueSource('timeout') !== 'default'
      const timeoutMs = hasExplicitTimeout ? timeout : probeTimeoutMs
      const health = await healthOfNode(address, timeoutMs, context.signal, resolveAccess(options))
      const shown = options.alive ? livenessOnly(health) : health
      finish(await report(context, options, shown))
      const hint = connectHint(shown.checks.find(({ ok }) => !ok)?.detail ?? '', options)
      if (hint !== null && options.output === 'table') context.err(`hint: ${hint}\n`)
    })
}

interface HealthFlags extends ClientOptions {
  /** The address of the node to check, or true for the local node. */
  readonly node?: string | true
  readonly alive?: true
}

/** Matches the default probe timeout of Kubernetes. */
const probeTimeoutMs = 1000

async function healthOfCluster(
  context: CliContext,
  options: ClientOptions,
  cache: CliCache,
  call: CallOptions,
): Promise<ExitCode> {
  const nodes = listNodes(await cache.status(call))
  return report(context, options, healthVerdictOf(cache.shardMap(), nodes))
}

async function report(context: CliContext, options: ClientOptions, health: HealthVerdict): Promise<ExitCode> {
  await printOne(context, options, {
    record: { ...health },
    table: table(health, useStdoutColor(context, options)),
    name: health.verdict,
  })
  return health.verdict === 'healthy' ? exitCodes.done : exitCodes.unhealthy
}

/** Keeps only the liveness check and ignores readiness. */
function livenessOnly({ verdict, checks }: HealthVerdict): HealthVerdict {
  return { verdict: verdict === 'unhealthy' ? verdict : 'healthy', checks: checks.slice(0, 1) }
}

function table({ verdict, checks }: HealthVerdict, color: boolean): string {
  const rows = checks.map(({ name, ok, detail }): Cell[] => [
    name,
    ok ? { text: 'ok', style: 'green' } : { text: 'NOT OK', style: 'red' },
    detail,
  ])
  const style = verdict === 'healthy' ? 'green' : verdict === 'degraded' ? 'yellow' : 'red'
  return `${formatTable([['CHECK', '', ''], ...rows], color)}${colorize(verdict, style, color)}\n`
}
