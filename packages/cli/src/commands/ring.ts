// `quorate ring`
import type { ShardMap } from '@quorate/client'
import { type OwnedSlots, shardSlots, slotRanges } from '@quorate/inspection'
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import type { AddCommand, CliContext } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { printList } from '../terminal/output.ts'
import { formatTable } from '../terminal/table.ts'

export const addRing: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('ring'))
    .description('show how many of the 16,384 slots each shard owns, and its nodes')
    .option('--slots', 'list every range of slots; there are thousands')
    .addHelpText(
      'after',
      examples(
        ['quorate ring', 'show the slot count of each shard'],
        ['quorate ring --slots', 'list all slot ranges in order'],
        ['quorate locate user:1', 'show where a key is stored'],
      ),
    )
    .action(async (options: RingFlags) => {
      finish(
        await withCache(context, options, async (cache) => {
          const list = options.slots ? listRanges : listShards
          await list(context, options, cache.shardMap())
          return exitCodes.done
        }),
      )
    })
}

interface RingFlags extends ClientOptions {
  readonly slots?: true
}

const nameOf = (shard: number): string => (shard === 0 ? 'NONE' : String(shard))

const slotsOf = ({ first, last }: OwnedSlots): string => (first === last ? `${first}` : `${first}-${last}`)

/** @json ring --slots */
function listRanges(context: CliContext, options: RingFlags, map: ShardMap): Promise<void> {
  const records = slotRanges(map)
  const rows = records.map((range) => [
    slotsOf(range),
    String(range.last - range.first + 1),
    nameOf(range.shard),
    range.nodes.join(','),
  ])
  const table = (): string =>
    formatTable([['SLOTS', 'COUNT', 'SHARD', 'NODES'], ...rows], useStdoutColor(context, options))
  return printList(context, options, { records, names: records.map(slotsOf), table })
}

function listShards(context: CliContext, options: RingFlags, map: ShardMap): Promise<void> {
  const records = shardSlots(map)
  const rows = records.map(({ shard, slots, nodes }) => [nameOf(shard), String(slots), nodes.join(',')])
  const table = (): string =>
    formatTable([['SHARD', 'SLOTS', 'NODES'], ...rows], useStdoutColor(context, options))
  return printList(context, options, { records, names: records.map(({ shard }) => nameOf(shard)), table })
}
