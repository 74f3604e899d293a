// `quorate node drain|undrain|remove|label`
import { normalizeLabelCase } from '@quorate/protocol'
import { addClientOptions, type ClientOptions, withCache } from '../client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, UsageError } from '../exit-code.ts'
import { examples } from '../help.ts'
import { addChangeOptions, changeCluster, type ChangeOptions } from '../operator/change.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode, requireAdmin } from '../operator/confirm.ts'
import { byName, type OperatorOverview, fetchOverview } from '../operator/overview.ts'
import { resolveNode, parseLabels } from '../operator/names.ts'
import { pluralize, humanBytes } from '../operator/sizes.ts'
import { printOne } from '../output.ts'

export const addNode: AddCommand = (program, context, finish) => {
  const node = program
    .command('node')
    .description('drain, label or remove a node')
    .addHelpText(
      'after',
      examples(['quorate node drain n4', 'move all replicas off n4, for example before maintenance']),
    )
  addChangeOptions(node.command('drain <nodes...>'))
    .description('move all replicas off these nodes and keep the nodes empty')
    .addHelpText(
      'after',
      examples(
        ['quorate node drain n4 --dry-run', 'preview the moves'],
        [
          'quorate node drain n4 --yes --wait && ssh n4 systemctl stop quorate',
          'drain a node from a script, then stop it',
        ],
      ),
    )
    .action(async (names: readonly string[], options: ChangeOptions) => {
      finish(
        await changeCluster(context, options, (before) => {
          const drain = namesOf(before, names)
          const explain = (after: OperatorOverview) =>
            drain.flatMap((name) => explainDrain(before, after, name))
          return { change: { drain }, explain, name: drain.join(' ') }
        }),
      )
    })
  addChangeOptions(node.command('undrain <nodes...>'))
    .description('let drained nodes host replicas again')
    .action(async (names: readonly string[], options: ChangeOptions) => {
      finish(
        await changeCluster(context, options, (before) => {
          const undrain = namesOf(before, names)
          return { change: { undrain }, name: undrain.join(' ') }
        }),
      )
    })
  addChangeOptions(node.command('label <node> <labels...>'))
    .description('set labels such as zone=a host=h7; zone= removes a label')
    .addHelpText(
      'after',
      examples(
        ['quorate node label n1 zone=a host=rack7', 'spread replicas across zones and hosts'],
        ['quorate node label n1 zone=', 'remove the zone label'],
      ),
    )
    .action(async (input: string, words: readonly string[], options: ChangeOptions) => {
      finish(
        await changeCluster(context, options, ({ view }) => {
          const { name } = resolveNode(view, input)
          return { change: { labels: { [name]: normalizeLabelCase(parseLabels(words), view) } }, name }
        }),
      )
    })
  addYes(addClientOptions(node.command('remove <node>')))
    .description('remove an empty node permanently')
    .option('--lost', 'remove an unreachable node even if it still hosts replicas, abandoning them')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addHelpText(
      'after',
      examples(['quorate node remove n4', 'remove n4 once it has been drained or replaced']),
    )
    .action(async (input: string, options: RemoveOptions) => {
      finish(await remove(context, options, input))
    })
}

const namesOf = ({ view }: OperatorOverview, input: readonly string[]): string[] => [
  ...new Set(input.flatMap((word) => word.split(',')).map((word) => resolveNode(view, word).name)),
]

/** Describes the replicas on a drained node, where they will move, and when the node can be stopped. */
function explainDrain(before: OperatorOverview, after: OperatorOverview, name: string): string[] {
  const { replicas } = resolveNode(before.view, name)
  if (replicas === 0) return [`${name} hosts no replicas and will not be assigned any. It can be stopped.`]
  const moves = [...after.view.underWay, ...after.view.next].filter(({ going }) => going.includes(name))
  const targets = [...new Set(moves.flatMap(({ coming }) => coming))].toSorted(byName)
  const hosted = `${name} hosts ${pluralize(replicas, 'replica')}, ${humanBytes(before.sizes.onNode(name))}`
  const { waits } = after.view
  if (moves.length === 0) return [`${hosted}. None can move${waits === null ? '' : `: ${waits}`}.`]
  const where = targets.length === 0 ? '' : ` to ${targets.join(', ')}`
  if (moves.length < replicas)
    return [
      `${hosted}; ${moves.length} of them will move${where}. The others stay${waits === null ? '' : `: ${waits}`}.`,
    ]
  return [`${hosted}; they will move${where}. Then ${name} can be stopped.`]
}

interface RemoveOptions extends ClientOptions, ConfirmOptions {
  readonly dryRun?: true
  readonly lost?: true
}

function remove(context: CliContext, options: RemoveOptions, input: string): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const { view } = await fetchOverview(cache, call)
    const node = resolveNode(view, input)
    const { name, replicas } = node
    const lost = options.lost === true
    if (replicas > 0 && !lost)
      throw new UsageError(
        `${name} still hosts ${pluralize(replicas, 'replica')}`,
        `quorate node drain ${name} --wait`,
      )
    const hosted =
      replicas > 0 ? `will be abandoned with ${pluralize(replicas, 'replica')}` : 'hosts no shards'
    const consequence = `${name} ${hosted} and will be removed permanently. It can rejoin only with an empty data directory.`
    if (options.dryRun) {
      /** @json node remove --dry-run */
      await printOne(context, options, { record: { ...node }, table: `${consequence}\n`, name })
      return exitCodes.changes
    }
    requireAdmin(view)
    if (options.output === 'table') context.err(`${consequence}\n`)
    const refused = await confirmOrExitCode(context, options)
    if (refused !== null) return refused
    const after = await cache.admin.removeNode(name, { ...call, lost })
    /** @json rebalance, node, shard */
    await printOne(context, options, { record: { ...after }, table: `${name} was removed\n`, name })
    return exitCodes.done
  })
}
