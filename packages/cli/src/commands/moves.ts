// `quorate moves`
import {
  addClientOptions,
  type ClientOptions,
  useStdoutColor,
  withCache,
} from '../connection/client-options.ts'
import { shardName } from '../operator/cluster-tables.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { fetchOverview, moveRecords, moveTable } from '../operator/overview.ts'
import { slotTable } from '../operator/slots.ts'
import { printList } from '../terminal/output.ts'

export const addMoves: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('moves'))
    .description('list running and planned moves of replicas and slots')
    .addHelpText(
      'after',
      examples(
        ['quorate moves', 'list moves by shard; +n5 adds a replica on n5, -n4 removes the one on n4'],
        ['quorate moves -o jsonl', 'print one JSON object per move'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const overview = await fetchOverview(cache, call)
          const records = moveRecords(overview)
          await printList(context, options, {
            records,
            names: records.map(({ group }) => shardName(group)),
            table: () => {
              const color = useStdoutColor(context, options)
              const tables = [moveTable(overview, color), slotTable(overview.view, color)]
              return tables.filter((table) => table !== '').join('\n') || 'no moves in progress\n'
            },
          })
          return exitCodes.done
        }),
      )
    })
}
