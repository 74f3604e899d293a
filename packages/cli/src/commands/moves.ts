// `quorate moves`
import { addClientOptions, type ClientOptions, paintsOut, withCache } from '../client-options.ts'
import { shardName } from '../cluster-tables.ts'
import type { AddCommand } from '../context.ts'
import { exitCodes } from '../exit-code.ts'
import { examples } from '../help.ts'
import { lookAt, moveRecords, moveTable } from '../operator/look.ts'
import { slotTable } from '../operator/slots.ts'
import { printList } from '../output.ts'

export const addMoves: AddCommand = (program, context, finish) => {
  addClientOptions(program.command('moves'))
    .description('list running and planned moves of replicas and slots')
    .addHelpText(
      'after',
      examples(
        ['quorate moves', 'a line for each shard: +n5 comes, -n4 goes'],
        ['quorate moves -o jsonl', 'an object for each'],
      ),
    )
    .action(async (options: ClientOptions) => {
      finish(
        await withCache(context, options, async (cache, call) => {
          const look = await lookAt(cache, call)
          const records = moveRecords(look)
          await printList(context, options, {
            records,
            names: records.map(({ group }) => shardName(group)),
            table: () => {
              const color = paintsOut(context, options)
              const tables = [moveTable(look, color), slotTable(look.view, color)]
              return tables.filter((table) => table !== '').join('\n') || 'nothing moves\n'
            },
          })
          return exitCodes.done
        }),
      )
    })
}
