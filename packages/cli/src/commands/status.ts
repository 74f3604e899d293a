// `quorate status`
//
// `status` queries the nodes that you name, and all nodes that they know. Its column `LEADS` counts the meta group too, so eight shards
// add up to nine.
import {
  cacheTotals,
  describeUpgrade,
  escapeLine,
  featureLevelsOf,
  listNodes,
  summariseShards,
} from '@quorate/inspection'
import { unservedGroups } from '@quorate/protocol'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { nodeTable, shardTable, totalsTable } from '../operator/cluster-tables.ts'
import { diskTable } from '../operator/disk-table.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { movingSlots, movingSlotsTable } from '../operator/moving-slots.ts'
import { printList } from '../terminal/output.ts'

const KEYS_NOTE = 'KEYS includes internal keys: locks, fill leases, tag state and pages of collections\n'

export const addStatus: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('status'))
    .description(
      'show nodes, shards, totals, disks and moving slots; exits 5 if a shard has no serving leader',
    )
    .addHelpText(
      'after',
      examples(
        ['quorate status', 'show tables of nodes and shards'],
        ['quorate status -o json', 'print the full status of each node as JSON'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const nodes = listNodes(await cache.status(call))
          const map = cache.shardMap()
          const shards = summariseShards(nodes, map)
          const moving = await movingSlots(nodes, cache, call)
          await printList(context, options, {
            records: nodes,
            names: nodes.map(({ id }) => id),
            table: () => {
              const color = useStdoutColor(context, options)
              const tables = `${nodeTable(nodes, color)}\n${shardTable(shards, color, context.screen)}`
              const note = context.screen.outIsTerminal ? KEYS_NOTE : ''
              const upgrade = describeUpgrade(featureLevelsOf(nodes))
              const upgradeNote = upgrade === null ? '' : `\n${escapeLine(upgrade)}\n`
              return `${tables}\n${totalsTable(cacheTotals(nodes, map), color, shards)}${note}${diskTable(nodes, color)}${movingSlotsTable(moving, color)}${upgradeNote}`
            },
          })
          return unservedGroups(nodes, map).length === 0 ? exitCodes.done : exitCodes.unhealthy
        }),
      )
    })
}
