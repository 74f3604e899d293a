// Finds the shards whose log clocks are ahead of the wall clock. Files hold deadlines on the wall clock, because other programs write them
// and other clusters read them (docs/internals/time.md, "Absolute times").
//
// A command reads the leads once, when it starts. A lead shrinks by a tenth of the elapsed time, so a deadline that the command writes
// later is early by that much. A leader that does not answer in time counts as having no lead.
import type { ShardStatus } from '@quorate/node'
import { assessGroups, type GroupId, META_GROUP, slotOf } from '@quorate/protocol'
import { type ListedNode, listNodes } from './cluster-status.ts'
import type { CallOptions, InspectedClient } from '../inspected-client.ts'

/** A silent node delays the command only this long. */
const TIMEOUT_MS = 1_000

/** The lead in ms of each shard whose leader has answered. */
export type ClockLeads = ReadonlyMap<GroupId, number>

export const clockLeadsOf = (nodes: readonly ListedNode[]): ClockLeads =>
  new Map(
    assessGroups<ShardStatus>(nodes).flatMap(({ group, leader }) =>
      group === META_GROUP || leader === null ? [] : [[group, leader.clockLeadMs ?? 0] as const],
    ),
  )

export async function fetchClockLeads(
  cache: Pick<InspectedClient, 'status'>,
  call: CallOptions,
): Promise<ClockLeads> {
  return clockLeadsOf(listNodes(await cache.status({ ...call, timeout: Math.min(TIMEOUT_MS, call.timeout) })))
}

/** Resolves with the lead of the slowest log clock, by which a restore converts deadlines. */
export async function fetchSmallestClockLead(
  cache: Pick<InspectedClient, 'status' | 'shardMap'>,
  call: CallOptions,
): Promise<number> {
  const leads = await fetchClockLeads(cache, call)
  if (leads.size === 0) return 0
  const shards = cache.shardMap().groups.filter(({ group }) => group !== META_GROUP)
  return Math.min(...leads.values(), ...shards.map(({ group }) => leads.get(group) ?? 0))
}

/** Resolves with a function that returns the lead of a key's shard in ms. */
export async function fetchKeyClockLeads(
  cache: Pick<InspectedClient, 'status' | 'shardMap'>,
  call: CallOptions,
): Promise<(key: Uint8Array) => number> {
  const leads = await fetchClockLeads(cache, call)
  if (Math.max(0, ...leads.values()) === 0) return () => 0
  const { slots } = cache.shardMap()
  return (key) => leads.get(slots[slotOf(key)] ?? META_GROUP) ?? 0
}
