// `quorate nodes`
import { type DrainState, drainStates, type ListedNode, listNodes } from '@quorate/inspection'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { nodeTable } from '../operator/cluster-tables.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printList } from '../terminal/output.ts'

export const addNodes: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('nodes'))
    .description('list the nodes with address and state')
    .addHelpText(
      'after',
      examples(
        ['quorate nodes', 'list all nodes'],
        ['quorate nodes -o name', 'print only the names, for use in scripts'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const nodes = listNodes(await cache.status(call))
          const drains = drainStates(nodes)
          await printList(context, options, {
            records: nodes.map((node) => recordOf(node, drains.get(node.id))),
            names: nodes.map(({ id }) => id),
            table: () => nodeTable(nodes, useStdoutColor(context, options)),
          })
          return exitCodes.done
        }),
      )
    })
}

function recordOf(node: ListedNode, drain: DrainState | undefined) {
  const { id, state, clientAddress, pid, shards } = node
  const leads = shards.filter(({ role }) => role === 'leader').length
  const base = {
    id,
    state,
    clientAddress,
    pid,
    leads,
    replicas: shards.length,
    ...(drain !== undefined && { drain }),
  }
  if (node.state === 'unreachable') return { ...base, error: node.error }
  const { version, peerAddress, boot, lowOnSpace } = node
  return { ...base, version, peerAddress, boot, lowOnSpace }
}
