// `quorate recover --unsafe`: lets a surviving replica continue on its own after the other replicas are permanently lost.
//
// The command may run as root: new files get the owner of the data directory.
import process from 'node:process'
import { pluralize } from '@quorate/inspection'
import type { LostGroup } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'
import { Option } from 'commander'
import { type AccessFlags, resolveAccess, addAccessOptions, requiresTls } from '../connection/access.ts'
import { choiceOption, parseDirectory, parseNodeName } from '../usage/arguments.ts'
import { shardName } from '../operator/cluster-tables.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode } from '../operator/confirm.ts'
import { fetchKnownMaps, type SilentNode } from '../operator/known-maps.ts'
import { printOne } from '../terminal/output.ts'
import { type Cell, formatTable } from '../terminal/table.ts'

interface RecoverOptions extends ConfirmOptions, AccessFlags {
  readonly unsafe?: true
  readonly id: string
  readonly data: string
  readonly lost: readonly string[]
  readonly shards?: readonly string[]
  readonly oldMeta?: true
  readonly dryRun?: true
  readonly output: 'table' | 'json'
}

export const addRecover: AddCommand = (program, context, finish) => {
  addYes(addAccessOptions(program.command('recover')))
    .description(
      "recover shards from one stopped node after quorum is permanently lost; run on that node's machine",
    )
    .option('--unsafe', 'accept the loss of acknowledged writes')
    .addOption(requiredOption('--id <name>', 'name of the stopped node', 'QUORATE_ID', parseNodeName))
    .addOption(
      requiredOption('--data <dir>', 'data directory of the stopped node', 'QUORATE_DATA', parseDirectory),
    )
    .requiredOption('--lost <nodes...>', 'nodes that will never return')
    .option('--shards <shards...>', 'only these shards; required if another node has a copy too')
    .option('--old-meta', 'continue even if unreachable nodes may have a newer shard map')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addOption(choiceOption('-o, --output <format>', 'output format', ['table', 'json']).default('table'))
    .addHelpText(
      'after',
      examples([
        'quorate recover --unsafe --id n1 --data /var/lib/quorate --lost n2 n3 --dry-run',
        "list the shards that lost quorum and this node's last log entry for each",
      ]),
    )
    .action(async (options: RecoverOptions) => {
      finish(await recover(context, options))
    })
}

function requiredOption(
  flags: string,
  about: string,
  variable: string,
  parse: (text: string) => string,
): Option {
  return new Option(flags, about).env(variable).argParser(parse).makeOptionMandatory()
}

async function recover(context: CliContext, options: RecoverOptions): Promise<ExitCode> {
  if (options.unsafe !== true)
    throw new UsageError(
      'recovery can lose acknowledged writes',
      'add --unsafe if the other replicas are permanently lost',
    )
  // Imported lazily, so that other commands do not load the server code.
  const { RecoveryRefusedError, UnsafeRecovery } = await import('@quorate/node')
  const { id: name, data: dataDirectory } = options
  const lost = options.lost.flatMap((word) => word.split(',')).filter((word) => word !== '')
  // Nodes are contacted at the addresses in the shard map, which have no scheme, so infer from QUORATE_ENDPOINTS whether to use TLS.
  const endpoints = (process.env['QUORATE_ENDPOINTS'] ?? '').split(',')
  const access = { ...(requiresTls(endpoints) ? { tls: {} } : {}), ...resolveAccess(options, endpoints) }
  let silent: readonly SilentNode[] = []
  try {
    const recovery = await UnsafeRecovery.open({
      name,
      dataDirectory,
      lost,
      askOthers: async (map) => {
        const known = await fetchKnownMaps(context, map, [name, ...lost], access)
        silent = known.silent
        return known.maps
      },
    })
    const chosen = selectGroups(recovery.groups, options)
    const blocker = options.oldMeta ? null : metaRecoveryBlocker(chosen, silent)
    const printResult = (text: string, recovered: boolean): Promise<void> =>
      printOne(context, options, {
        record: { node: name, lost, groups: chosen, recovered },
        table: text,
        name,
      })
    if (chosen.length === 0) {
      await printResult(
        `Nothing to recover: every shard on ${name} has a majority without ${lost.join(', ')}.\n`,
        false,
      )
      return exitCodes.done
    }
    if (options.dryRun) {
      await printResult(tableOf(chosen), false)
      if (blocker !== null) context.err(`${blocker}\n`)
      return exitCodes.changes
    }
    if (blocker !== null)
      throw new UsageError(
        blocker,
        "start these nodes and pass the cluster's token and CA certificate, or add --old-meta to continue anyway",
      )
    context.err(`${tableOf(chosen)}\n${warning(lost)}`)
    const refusal = await confirmOrExitCode(context, options)
    if (refusal !== null) return refusal
    await recovery.carryOut(chosen.map(({ group }) => group))
    await printResult(
      `Recovered ${pluralize(chosen.length, 'group')} with ${name} as the only replica. You can start the node now.\n`,
      true,
    )
    return exitCodes.done
  } catch (error) {
    if (error instanceof RecoveryRefusedError) throw new UsageError(error.message)
    throw error
  }
}

/**
 * Returns why the meta group cannot be recovered yet, or null if it can. A stale shard map is dangerous, because nodes delete replicas that
 * the meta group does not know about.
 */
function metaRecoveryBlocker(chosen: readonly LostGroup[], silent: readonly SilentNode[]): string | null {
  if (silent.length === 0 || chosen.every(({ group }) => group !== META_GROUP)) return null
  const reasons = silent.map(({ name, reason }) => `\n  ${name}: ${reason}`)
  return `recovering the meta group requires the latest shard map, but these nodes did not return theirs:${reasons.join('')}`
}

/**
 * Returns the groups to recover. If another node also has a surviving replica, the operator must choose between the two: a dry run shows
 * the values to compare, and the real run requires `--shards`.
 */
export function selectGroups(
  groups: readonly LostGroup[],
  { shards: typed, dryRun }: Pick<RecoverOptions, 'shards' | 'dryRun'>,
): readonly LostGroup[] {
  const names = typed?.flatMap((word) => word.split(',')).filter((word) => word !== '')
  const unknown = names?.find((one) => groups.every(({ group }) => shardName(group) !== one.toLowerCase()))
  if (unknown !== undefined)
    throw new UsageError(
      `shard ${unknown} still has a majority, or has no replica on this node`,
      'run with --dry-run and without --shards to list the recoverable shards',
    )
  const chosen = groups.filter(
    ({ group }) => names === undefined || names.some((one) => one.toLowerCase() === shardName(group)),
  )
  const shared = chosen.find(({ others }) => others.length > 0)
  if (names === undefined && dryRun !== true && shared !== undefined)
    throw new UsageError(
      `shard ${shardName(shared.group)} has a copy on ${shared.others.join(', ')} as well:\n${tableOf(groups)}`,
      'stop that node and run --dry-run there too, then recover each shard with --shards on the node where LAST is highest',
    )
  return chosen
}

function tableOf(groups: readonly LostGroup[]): string {
  const rows = groups.map(({ group, lastTerm, lastIndex, others, obstacle }): Cell[] => [
    shardName(group),
    `${lastTerm}/${lastIndex}`,
    others.join(', ') || '-',
    { text: obstacle ?? '', style: 'red' },
  ])
  return formatTable([['SHARD', 'LAST', 'ALSO ON', ''], ...rows])
}

const warning = (lost: readonly string[]): string =>
  `Acknowledged writes stored only on ${lost.join(', ')} will be lost. In-flight operations may be applied twice or not at all.
${lost.join(', ')} can never rejoin the cluster. Do not restart them: they could serve stale values.
If programs use tags, run "quorate invalidate --all" for each tag scope afterwards, because invalidations may be lost too.\n`
