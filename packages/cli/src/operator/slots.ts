// Explains how a shard change affects slots, and shows each shard's current and planned slot count.
import type { ClusterView } from '@quorate/client'
import { pluralize } from '@quorate/inspection'
import { limits } from '@quorate/protocol'
import { type Cell, formatTable } from '../terminal/table.ts'

type SlotsView = NonNullable<ClusterView['slots']>

/** Keeps two significant digits, so that a small number of slots does not round to 0 %. */
const percent = (fraction: number): string =>
  `${fraction < 0.1 ? Number((fraction * 100).toPrecision(2)) : Math.round(fraction * 100)} %`

/** Describes how many slots will move compared with the minimum possible, and which shards will be created or retired. */
export function explainSlots({ slots }: Pick<ClusterView, 'slots'>): string[] {
  if (slots === undefined) return []
  const { left, least, shards, spread, waits } = slots
  const numbers = (state: SlotsView['shards'][number]['state']): string =>
    shards
      .filter((one) => one.state === state)
      .map(({ shard }) => shard)
      .join(', ')
  const [opened, retired] = [numbers('planned'), numbers('leaving')]
  const minimumNote = least === left ? 'this is the minimum' : `the minimum is ${least}`
  return [
    ...(opened === '' ? [] : [`will be created: shard ${opened}`]),
    left === 0
      ? 'no slots will move'
      : `${pluralize(left, 'slot')} will move, ${percent(left / limits.slots)} of the total; ${minimumNote}`,
    `each shard will then have ${percent(spread[0])} to ${percent(spread[1])} of its weighted share of the slots`,
    ...(retired === ''
      ? []
      : [`will be retired two minutes after its last slot has moved: shard ${retired}`]),
    ...(waits === null ? [] : [`some moves are blocked: ${waits}`]),
  ]
}

/** Formats the shards whose slot count will change, and the slot moves in progress. Returns an empty string if there are none. */
export function slotTable({ slots }: Pick<ClusterView, 'slots'>, color: boolean): string {
  if (slots === undefined) return ''
  const rows = slots.shards
    .filter(({ state, slots: now, slotsPlanned }) => state !== 'open' || now !== slotsPlanned)
    .map(({ shard, state, weight, slots: now, slotsPlanned }): Cell[] => [
      String(shard),
      state === 'leaving' ? '-' : String(Number(weight.toPrecision(3))),
      String(now),
      String(slotsPlanned),
      { text: state === 'open' ? '' : state, style: 'yellow' },
    ])
  const moves = slots.underWay.map(({ from, to, left, back }) =>
    left === 0
      ? `shard ${from} to ${to}: cleaning up\n`
      : `shard ${from} to ${to}: ${pluralize(left, 'slot')} left${back ? ', rolling back' : ''}\n`,
  )
  const table =
    rows.length === 0 ? '' : formatTable([['SHARD', 'WEIGHT', 'SLOTS', 'PLANNED', ''], ...rows], color)
  return `${table}${moves.join('')}`
}
