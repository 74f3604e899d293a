// `quorate locate KEY...`
import { listNodes, nodesOf, summariseShards } from '@quorate/inspection'
import { encodeKey, slotOf } from '@quorate/protocol'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printList } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

interface Location {
  readonly key: string
  readonly slot: number
  readonly shard: number
  /** Null while no leader serves the shard. */
  readonly leader: string | null
  readonly nodes: readonly string[]
}

export const addLocate: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('locate <keys...>'))
    .description('show slot, shard, leader and nodes of keys, which need not exist')
    .addHelpText(
      'after',
      examples(
        ['quorate locate user:1', 'show where a key is stored'],
        ["quorate locate '{cart}:1' '{cart}:2'", 'keys with the same text in braces share a slot'],
      ),
    )
    .action(async (keys: readonly string[], options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          // Encode the keys first, so that an invalid key is rejected before any node is queried.
          const slots = keys.map((key) => slotOf(encodeKey(key)))
          const leaders = new Map(
            summariseShards(listNodes(await cache.status(call))).map(({ group, leader }) => [group, leader]),
          )
          const map = cache.shardMap()
          const locations = keys.map((key, index): Location => {
            const slot = slots[index] ?? 0
            const shard = map.slots[slot] ?? 0
            return { key, slot, shard, leader: leaders.get(shard) ?? null, nodes: nodesOf(map, shard) }
          })
          await printList(context, options, {
            records: locations,
            names: locations.map(({ leader }) => leader ?? 'NONE'),
            table: () => table(locations, useStdoutColor(context, options)),
          })
          return exitCodes.done
        }),
      )
    })
}

function table(locations: readonly Location[], color: boolean): string {
  const rows = locations.map(({ key, slot, shard, leader, nodes }) => [
    key,
    String(slot),
    String(shard),
    leader ?? { text: 'NONE', style: 'red' as const },
    nodes.join(','),
  ])
  return formatTable([['KEY', 'SLOT', 'SHARD', 'LEADER', 'NODES'], ...rows], color)
}
