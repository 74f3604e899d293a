// Detects elections that no fault explains. Load alone must never depose a leader.
import type { Cache, NodeReport } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import type { GroupLeader, RunEvents } from '../history/run-events.ts'
import type { Finding } from '../check/violation.ts'
import { isQuorate } from '../store/quorate-client.ts'
import type { WorkerClock } from './worker.ts'
import type { WorkloadContext } from './workload.ts'

const TRANSFER_ATTEMPTS = 20
/** The time within which a new leader appears in the status, in ms. */
const TRANSFER_MS = 200

/**
 * Returns a finding for each election between the sample `before` and the first fault. Later elections are ignored, because a fault may
 * have caused them.
 */
export function findElections({ faults, leaders }: RunEvents, before: readonly GroupLeader[]): Finding[] {
  const untilMs = Math.min(...faults.map(({ fromMs }) => fromMs))
  const terms = new Map(before.map(({ group, term }) => [group, term]))
  const findings: Finding[] = []
  for (const { atMs, leading } of leaders) {
    if (atMs >= untilMs) break
    for (const { machine, group, term } of leading) {
      if (term <= (terms.get(group) ?? Infinity)) continue
      terms.set(group, term)
      const message = `${machine} was elected for ${group} after ${(atMs / 1_000).toFixed(1)} s, without any fault`
      findings.push({ by: 'elections', message, operations: [] })
    }
  }
  return findings
}

/**
 * Spreads the leaders of a Quorate cluster evenly over its nodes. Otherwise the cluster would rebalance them later, which would be mistaken
 * for an election. Other stores are not changed. Resolves with the resulting leaders.
 */
export async function spreadLeaders(context: WorkloadContext): Promise<readonly GroupLeader[]> {
  if (context.leaders === undefined) return []
  const client = await context.connect()
  if (isQuorate(client)) await spread(client.cache, context.clock)
  await client.close()
  return context.leaders()
}

async function spread(cache: Cache, clock: WorkerClock): Promise<void> {
  for (let attempt = 0; attempt < TRANSFER_ATTEMPTS; attempt += 1) {
    const next = nextLeaderTransfer(await cache.status())
    if (next === undefined) return
    await cache.admin.transferLeader(next.group, next.to)
    await clock.sleep(TRANSFER_MS)
  }
}

/** Returns a shard and a voter to transfer it to, such that the current leader leads at least two more shards than that voter. */
function nextLeaderTransfer(
  reports: readonly NodeReport[],
): { readonly group: number; readonly to: string } | undefined {
  const led = reports.flatMap(({ status }) => {
    const { id = '', shards = [] } = (status ?? {}) as Partial<NodeStatus>
    return shards
      .filter(({ group, role }) => group > 0 && role === 'leader')
      .map((shard) => ({ ...shard, by: id }))
  })
  const leads = (node: string): number => led.filter(({ by }) => by === node).length
  return led.flatMap(({ group, by, voters }) =>
    voters.filter((voter) => leads(by) - leads(voter) >= 2).map((to) => ({ group, to })),
  )[0]
}
