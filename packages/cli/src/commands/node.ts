// `quorate node drain|undrain|remove|label`
import type { ClusterView, NodeView } from '@quorate/client'
import { byName, type CallOptions, humanBytes, pluralize } from '@quorate/inspection'
import { normalizeLabelCase, QuorateError } from '@quorate/protocol'
import { addClientOptions, type ClientOptions, withCache } from '../connection/client-options.ts'
import type { AddCommand, CliCache, CliContext } from '../context.ts'
import { type ExitCode, exitCodes, PartlyDoneError, UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addChangeOptions, changeCluster, type ChangeOptions } from '../operator/change.ts'
import { addYes, type ConfirmOptions, confirmOrExitCode, requireAdmin } from '../operator/confirm.ts'
import { type OperatorOverview, fetchOverview } from '../operator/overview.ts'
import { resolveNode, parseLabels } from '../operator/names.ts'
import { printList, printOne } from '../terminal/output.ts'

export const addNode: AddCommand = (program, context, finish) => {
  const node = program
    .command('node')
    .description('drain, label or remove a node')
    .addHelpText(
      'after',
      examples(
        ['quorate node drain n4', 'move all replicas off n4, for example before maintenance'],
        [
          'quorate serve --id n4 --data data --listen n4:7400 --peer-listen n4:7500 --join n1:7500',
          'add a node: start it with the peer address of a member',
        ],
      ),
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
  addRemove(node, context, finish)
}

const addRemove: AddCommand = (node, context, finish) => {
  addYes(addClientOptions(node.command('remove <nodes...>')))
    .description('remove empty nodes permanently')
    .option('--lost', 'remove an unreachable node even if it still hosts replicas, abandoning them')
    .option('--dry-run', 'only show what would change; exits 10 if anything would')
    .addHelpText(
      'after',
      examples(['quorate node remove n4', 'remove n4 once it has been drained or replaced']),
    )
    .action(async (input: readonly string[], options: RemoveOptions) => {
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
  const { waits, underWay, awaitedNodes } = after.view
  if (underWay.filter(({ coming }) => coming.includes(name)).length === replicas)
    return [
      `${name} has no complete replica yet; the moves to it will be rolled back. Then ${name} can be stopped.`,
    ]
  if (awaitedNodes !== undefined && moves.length < replicas)
    return [`${hosted}; the moves wait for ${awaitedNodes.join(', ')} to become ready.`]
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

function remove(context: CliContext, options: RemoveOptions, input: readonly string[]): Promise<ExitCode> {
  return withCache(context, options, async (cache, call) => {
    const before = await fetchOverview(cache, call)
    const names = namesOf(before, input)
    const nodes = names.map((name) => resolveNode(before.view, name))
    const lost = options.lost === true
    const hosts = nodes.filter(({ replicas }) => replicas > 0)
    if (hosts.length > 0 && !lost)
      throw new UsageError(
        hosts.map(({ name, replicas }) => `${name} still hosts ${pluralize(replicas, 'replica')}`).join(', '),
        `quorate node drain ${hosts.map(({ name }) => name).join(' ')} --wait`,
      )
    const consequences = nodes.map(explainRemoval).join('')
    if (options.dryRun) {
      const [node] = nodes
      if (node !== undefined && nodes.length === 1) {
        /** @json node remove --dry-run */
        await printOne(context, options, { record: { ...node }, table: consequences, name: node.name })
      } else {
        /** @json node remove --dry-run of several nodes */
        await printList(context, options, { records: nodes, names, table: () => consequences })
      }
      return exitCodes.changes
    }
    requireAdmin(before.view)
    if (options.output === 'table') context.err(consequences)
    const refused = await confirmOrExitCode(context, options)
    if (refused !== null) return refused
    let after = before.view
    for (const node of nodes) {
      after = await removeOne(cache, node, { ...call, lost }).catch((error: unknown) => {
        throw node === nodes[0] ? error : new PartlyDoneError(error)
      })
      // Report each node at once, because the next removal may fail.
      if (options.output === 'table') context.out(`${node.name} was removed\n`)
    }
    /** @json rebalance, node, shard */
    await printOne(context, options, { record: { ...after }, table: '', name: names.join(' ') })
    return exitCodes.done
  })
}

function explainRemoval({ name, replicas }: NodeView): string {
  const hosted = replicas > 0 ? `will be abandoned with ${pluralize(replicas, 'replica')}` : 'hosts no shards'
  return `${name} ${hosted} and will be removed permanently. It can rejoin only with an empty data directory.\n`
}

/**
 * Repeats a lost request once, because it may have gone through the node that was removed just before. The repeat names the directory, so
 * it cannot remove a new node of the same name.
 */
async function removeOne(
  { admin }: CliCache,
  { name, dirId }: NodeView,
  call: CallOptions & { readonly lost: boolean },
): Promise<ClusterView> {
  try {
    return await admin.removeNode(name, call)
  } catch (error) {
    if (!(error instanceof QuorateError) || error.outcome !== 'unknown') throw error
    // A failure of the repeat does not show that the first request had no effect.
    return admin.removeNode(dirId, call).catch(() => Promise.reject(error))
  }
}
