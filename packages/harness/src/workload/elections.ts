// Finds elections that no fault explains, because load alone must not depose a leader.
import type { Cache, NodeReport } from '@quorate/client'
import type { NodeStatus } from '@quorate/node'
import type { GroupLeader } from '../store/store.ts'
import type { Finding } from '../trial/result.ts'
import { isQuorate } from './cache-of.ts'
import type { WorkerClock } from './worker.ts'
import type { RunEvents, WorkloadContext } from './workload.ts'

const TRANSFER_ATTEMPTS = 20
/** A new leader tells that it leads within this time, ms. */
const TRANSFER_MS = 200

/** Returns the elections between the state `before` and the first fault. After a fault, the cause of an election is unknown. */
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
 * Spreads the leaders of a Quorate cluster evenly over its nodes. Otherwise it does so itself after some time, and that looks like an
 * election. Other stores stay as they are. Resolves with who leads what then.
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

/** Returns a shard whose leader leads two more than another voter of it does. */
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
