// Finds busy databases of the plain port that share a shard. Each database is one slot, so a slot move separates them.
import type { ShardTraffic } from '@quorate/node'
import { type PinnedDatabase, pinnedDatabases } from '@quorate/protocol'
import { trafficByShard } from '../cluster/traffic.ts'
import { listDatabases } from '../cluster/pinned-databases.ts'
import { selectedNumber } from '../entries/key-label.ts'
import { type Check, type ClusterInfo, type Finding, withPlan } from './finding.ts'

/** Below this number of calls per second, a database hardly delays its neighbours. */
const BUSY_PER_SECOND = 200

/** Returns true if a shard has several databases in use. Only then is a sample of the traffic worth waiting for. */
export const hasSharedDatabases = ({ nodes }: ClusterInfo): boolean =>
  nodes.some(({ shards }) => shards.some(({ databases = [] }) => databases.length > 1))

/** The largest database stays. The advice ends, because each move gives a busy database to a shard that had none. */
export const sharedDatabases: Check = withPlan(({ slots }, { nodes }) => {
  if ((slots?.left ?? 0) > 0) return []
  const shards = [...trafficByShard(nodes).values()].toSorted(
    (one, other) => one.perSecond - other.perSecond || one.shard - other.shard,
  )
  const targets = shards.filter((shard) => busyDatabasesOf(shard).length === 0)
  const sizes = new Map(listDatabases(nodes).map(({ database, bytes }) => [database, bytes]))
  const bytesOf = ({ number }: PinnedDatabase): number => sizes.get(number) ?? 0
  const findings: Finding[] = []
  for (const source of shards.toReversed()) {
    const [largest, ...others] = busyDatabasesOf(source).toSorted(
      (one, other) => bytesOf(other) - bytesOf(one),
    )
    for (const { number, slot } of others.toReversed()) {
      const [target] = targets
      if (largest === undefined || target === undefined) break
      if (target.perSecond + rateOf(source, slot) >= source.perSecond) continue
      targets.shift()
      findings.push({
        level: 'advice',
        what: `the busy databases ${selectedNumber(largest.number)} and ${selectedNumber(number)} share shard ${source.shard}`,
        means: 'they have one leader and one log, so each delays the other',
        do: `quorate shard move --to ${target.shard} --slots ${slot}`,
      })
    }
  }
  return findings
})

const rateOf = ({ busySlots }: ShardTraffic, slot: number): number =>
  busySlots.find((one) => one.slot === slot)?.perSecond ?? 0

const busyDatabasesOf = (shard: ShardTraffic): PinnedDatabase[] =>
  pinnedDatabases.filter(({ slot }) => rateOf(shard, slot) >= BUSY_PER_SECOND)
