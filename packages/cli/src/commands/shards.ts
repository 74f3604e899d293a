// `quorate shards`
import { listNodes, nodesOf, summariseShards } from '@quorate/inspection'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { shardName, shardTable } from '../operator/cluster-tables.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printList } from '../terminal/output.ts'

export const addShards: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('shards'))
    .description('list the shards with leader and lag; the meta group (0) stores the shard map')
    .addHelpText(
      'after',
      examples(
        ['quorate shards', 'list all shards'],
        ['quorate shards -o jsonl', 'print one JSON object per shard, including the nodes that host it'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const nodes = listNodes(await cache.status(call))
          const map = cache.shardMap()
          const shards = summariseShards(nodes, map)
          await printList(context, options, {
            records: shards.map((shard) => ({ ...shard, nodes: nodesOf(map, shard.group) })),
            names: shards.map(({ group }) => shardName(group)),
            table: () => shardTable(shards, useStdoutColor(context, options), context.screen),
          })
          return exitCodes.done
        }),
      )
    })
}
