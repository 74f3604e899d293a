// `quorate recover --unsafe`: the last copy goes on alone, after all others are lost for good.
import process from 'node:process'
import type { LostGroup } from '@quorate/node'
import { META_GROUP } from '@quorate/protocol'
import { Option } from 'commander'
import { type AccessFlags, accessOf, addAccessOptions, wantTls } from '../access.ts'
import { choiceOption, parseDirectory, parseNodeName } from '../arguments.ts'
import { shardName } from '../cluster-tables.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../help.ts'
import { addYes, type ConfirmOptions, refusalOf } from '../operator/confirm.ts'
import { knownMaps, type SilentNode } from '../operator/known-maps.ts'
import { counted } from '../operator/sizes.ts'
import { printOne } from '../output.ts'
import { type Cell, formatTable } from '../table.ts'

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
    .description('let a stopped node continue alone after most copies are lost; run it on that machine')
    .option('--unsafe', 'accept the loss of acknowledged writes')
    .addOption(placeOption('--id <name>', 'name of the stopped node', 'QUORATE_ID', parseNodeName))
    .addOption(
      placeOption('--data <dir>', 'data directory of the stopped node', 'QUORATE_DATA', parseDirectory),
    )
    .requiredOption('--lost <nodes...>', 'nodes that will never return')
    .option('--shards <shards...>', 'only these shards; required if another node has a copy too')
    .option('--old-meta', 'continue although silent nodes may know a newer shard map')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addOption(choiceOption('-o, --output <format>', 'output format', ['table', 'json']).default('table'))
    .addHelpText(
      'after',
      examples([
        'quorate recover --unsafe --id n1 --data /var/lib/quorate --lost n2 n3 --dry-run',
        'what has lost its majority, and what this node has of it',
      ]),
    )
    .action(async (options: RecoverOptions) => {
      finish(await recover(context, options))
    })
}

function placeOption(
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
      'writes that were acknowledged can be lost by this',
      'say --unsafe if the other copies are lost for good',
    )
  // Loaded here, so that other commands start without a server.
  const { RecoveryRefusedError, UnsafeRecovery } = await import('@quorate/node')
  const { id: name, data: dataDirectory } = options
  const lost = options.lost.flatMap((word) => word.split(',')).filter((word) => word !== '')
  // The nodes are asked at the addresses of their map, which do not say what they speak.
  const endpoints = (process.env['QUORATE_ENDPOINTS'] ?? '').split(',')
  const access = { ...(wantTls(endpoints) ? { tls: {} } : {}), ...accessOf(options, endpoints) }
  let silent: readonly SilentNode[] = []
  try {
    const recovery = await UnsafeRecovery.open({
      name,
      dataDirectory,
      lost,
      askOthers: async (map) => {
        const known = await knownMaps(context, map, [name, ...lost], access)
        silent = known.silent
        return known.maps
      },
    })
    const chosen = choose(recovery.groups, options)
    const doubt = options.oldMeta ? null : doubtOf(chosen, silent)
    const say = (text: string, recovered: boolean): Promise<void> =>
      printOne(context, options, {
        record: { node: name, lost, groups: chosen, recovered },
        table: text,
        name,
      })
    if (chosen.length === 0) {
      await say(`Everything on ${name} has a majority without ${lost.join(', ')}.\n`, false)
      return exitCodes.done
    }
    if (options.dryRun) {
      await say(tableOf(chosen), false)
      if (doubt !== null) context.err(`${doubt}\n`)
      return exitCodes.changes
    }
    if (doubt !== null)
      throw new UsageError(
        doubt,
        'start these nodes first, and give the token and the authority of the cluster; --old-meta goes on all the same',
      )
    context.err(`${tableOf(chosen)}\n${warning(lost)}`)
    const refusal = await refusalOf(context, options)
    if (refusal !== null) return refusal
    await recovery.carryOut(chosen.map(({ group }) => group))
    await say(`${name} goes on alone with ${counted(chosen.length, 'group')}. Start it.\n`, true)
    return exitCodes.done
  } catch (error) {
    if (error instanceof RecoveryRefusedError) throw new UsageError(error.message)
    throw error
  }
}

/** Returns why the meta group must not go on yet; null if nothing speaks against it. Nodes delete copies of which it does not know. */
function doubtOf(chosen: readonly LostGroup[], silent: readonly SilentNode[]): string | null {
  if (silent.length === 0 || chosen.every(({ group }) => group !== META_GROUP)) return null
  const reasons = silent.map(({ name, reason }) => `\n  ${name}: ${reason}`)
  return `meta has to know all copies of shards, and these nodes do not tell theirs:${reasons.join('')}`
}

/**
 * Returns the groups to recover. Nobody but the operator can compare two copies of which only one is here: a dry run shows what to compare,
 * and anything else needs the names.
 */
export function choose(
  groups: readonly LostGroup[],
  { shards: typed, dryRun }: Pick<RecoverOptions, 'shards' | 'dryRun'>,
): readonly LostGroup[] {
  const names = typed?.flatMap((word) => word.split(',')).filter((word) => word !== '')
  const unknown = names?.find((one) => groups.every(({ group }) => shardName(group) !== one.toLowerCase()))
  if (unknown !== undefined)
    throw new UsageError(`shard ${unknown} has a majority, or no copy here`, 'see --dry-run without --shards')
  const chosen = groups.filter(
    ({ group }) => names === undefined || names.some((one) => one.toLowerCase() === shardName(group)),
  )
  const shared = chosen.find(({ others }) => others.length > 0)
  if (names === undefined && dryRun !== true && shared !== undefined)
    throw new UsageError(
      `shard ${shardName(shared.group)} has a copy on ${shared.others.join(', ')} as well:\n${tableOf(groups)}`,
      'stop that node, compare with --dry-run there, and name the shards with --shards where LAST is highest',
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
  `Writes that were acknowledged and are only on ${lost.join(', ')} are lost. What was under way may happen
twice or not at all. The cluster never takes ${lost.join(', ')} back: do not start them any more, or they may
serve old values to whoever asks them.\n`
