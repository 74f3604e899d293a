// `quorate shard add|remove|split|merge|weight|move`: changes the set of shards and the number of slots that each one owns.
import type { PlanChange } from '@quorate/client'
import { limits } from '@quorate/protocol'
import { type Command, InvalidArgumentError } from 'commander'
import { integerBetween, parseDuration } from '../usage/arguments.ts'
import type { AddCommand } from '../context.ts'
import { UsageError } from '../exit-code.ts'
import { examples } from '../usage/help.ts'
import { addChangeOptions, changeCluster, type ChangeOptions } from '../operator/change.ts'
import type { OperatorOverview } from '../operator/overview.ts'
import { explainSlots } from '../operator/slots.ts'

type ShardChange = NonNullable<PlanChange['shards']>

interface SlotOptions extends ChangeOptions {
  readonly maxPause?: number
}

const SHARDS_MAX = 1_024

export const addShardSlots: AddCommand = (shard, context, finish) => {
  const change = async (options: SlotOptions, shards: ShardChange): Promise<void> => {
    const { maxPause } = options
    const request = { shards, ...(maxPause === undefined ? {} : { maxPauseMs: maxPause }) }
    finish(await changeCluster(context, options, () => ({ change: request, explain })))
  }
  const command = (usage: string): Command =>
    addChangeOptions(shard.command(usage)).option(
      '--max-pause <time>',
      'maximum time that clients may wait for a moving slot (default: 1s)',
      parseDuration,
    )
  command('add')
    .description('add shards and give each its share of the slots')
    .option('--count <count>', 'number of shards', integerBetween(1, SHARDS_MAX), 1)
    .option('--weight <weight>', 'share of slots, relative to other shards', parseWeight, 1)
    .addHelpText('after', examples(['quorate shard add --dry-run', 'preview how many slots would move']))
    .action((options: SlotOptions & { readonly count: number; readonly weight: number }) =>
      change(options, { do: 'add', count: options.count, weight: options.weight }),
    )
  command('remove')
    .argument('<shard>', 'shard number', parseNumber)
    .description('spread the slots of a shard over the others, and retire it')
    .action((group: number, options: SlotOptions) => change(options, { do: 'remove', shard: group }))
  command('split')
    .argument('<shard>', 'shard number', parseNumber)
    .description('give half of the slots of a shard to a new one')
    .action((group: number, options: SlotOptions) => change(options, { do: 'split', shard: group }))
  command('merge')
    .argument('<shard>', 'shard number', parseNumber)
    .argument('<into>', 'number of the shard that receives the slots', parseNumber)
    .description('give all slots of a shard to another one, and retire it')
    .action((group: number, into: number, options: SlotOptions) =>
      change(options, { do: 'merge', shard: group, into }),
    )
  command('weight')
    .argument('<shard>', 'shard number', parseNumber)
    .argument('<weight>', 'share of slots, relative to other shards: 1 is normal, 0.5 is half', parseWeight)
    .description(
      "change a shard's share of the slots and of the size limit; 0.5 halves its load and its room",
    )
    .action((group: number, weight: number, options: SlotOptions) =>
      change(options, { do: 'weight', shard: group, weight }),
    )
  command('move')
    .description('move slots to another shard')
    .requiredOption('--to <shard>', 'target shard', parseNumber)
    .option('--from <shard>', 'source shard, with --count', parseNumber)
    .option('--count <count>', 'number of slots, with --from', integerBetween(1, limits.slots))
    .option('--slots <slots>', 'exactly these slots, for example 5,100-120', parseSlots)
    .addHelpText(
      'after',
      examples(
        ['quorate shard move --from 3 --to 5 --count 100', 'move 100 slots from shard 3 to shard 5'],
        [
          'quorate shard move --to 5 --slots 1234',
          'move one slot; "quorate locate KEY" shows the slot of a key',
        ],
      ),
    )
    .action((options: SlotOptions & MoveOptions) => change(options, moveOf(options)))
}

const explain = ({ view }: OperatorOverview): string[] => explainSlots(view)

interface MoveOptions {
  readonly to: number
  readonly from?: number
  readonly count?: number
  readonly slots?: readonly number[]
}

function moveOf({ to, from, count, slots }: MoveOptions): ShardChange {
  if (slots !== undefined && from === undefined && count === undefined) return { do: 'move', to, slots }
  if (slots === undefined && from !== undefined && count !== undefined)
    return { do: 'move', from, to, slots: count }
  throw new UsageError(
    'specify which slots to move',
    'use either --from SHARD --count COUNT, or --slots 5,100-120',
  )
}

function parseNumber(text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text)
  throw new InvalidArgumentError('Expected a shard number.')
}

function parseWeight(text: string): number {
  const weight = /^\d+(?:\.\d+)?$/.test(text) ? Number(text) : 0
  if (weight > 0) return weight
  throw new InvalidArgumentError('Expected a positive number, such as 0.5.')
}

function parseSlots(text: string): number[] {
  const slots = new Set<number>()
  for (const part of text.split(',')) {
    const [, first = '', last = first] = /^\s*(\d{1,5})(?:-(\d{1,5}))?\s*$/.exec(part) ?? []
    if (first === '' || Number(last) < Number(first) || Number(last) >= limits.slots)
      throw new InvalidArgumentError(`Expected slots from 0 to ${limits.slots - 1}, such as 5,100-120.`)
    for (let slot = Number(first); slot <= Number(last); slot += 1) slots.add(slot)
  }
  return [...slots].toSorted((one, other) => one - other)
}
