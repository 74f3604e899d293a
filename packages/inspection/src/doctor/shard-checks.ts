// Checks the availability, replication and leader placement of shards.
import type { ShardStatus } from '@quorate/node'
import { META_GROUP, PINNED_DATABASE_FRACTION, unservedGroups } from '@quorate/protocol'
import { clockLeadsOf } from '../cluster/clock-leads.ts'
import { nodesOf } from '../cluster/ring.ts'
import { byName, preferredNodes } from '../cluster/labels.ts'
import { humanDuration, pluralize, humanBytes } from '../text/units.ts'
import { listDatabases } from '../cluster/pinned-databases.ts'
import { selectedNumber } from '../entries/key-label.ts'
import { type Check, type ClusterInfo, formatShards, withPlan } from './finding.ts'
import {
  BUILD_NEW_CLUSTER,
  matchReleases,
  openNetworkTo,
  placeCopies,
  hostsWith,
  isMostlyQuarantined,
  receiversOf,
  restart,
  startAgain,
  unreachableNames,
} from './repair-steps.ts'

/** Returns each shard in the map with the names of its nodes. The meta group is excluded. */
const shardsOf = ({
  map,
}: Pick<ClusterInfo, 'map'>): { readonly group: number; readonly hosts: string[] }[] =>
  map.groups
    .filter(({ group }) => group !== META_GROUP)
    .map(({ group }) => ({ group, hosts: nodesOf(map, group) }))

export const unservedShards: Check = (info) => {
  const { nodes, map } = info
  const unserved = unservedGroups(nodes, map)
  if (unserved.length === 0) return []
  const hosts = [...new Set(unserved.flatMap((group) => nodesOf(map, group)))].toSorted(byName)
  const missing = unreachableNames(info).filter((name) => hosts.includes(name))
  return [
    {
      level: 'wrong',
      what: `${formatShards(unserved)} ${unserved.length === 1 ? 'has' : 'have'} no leader`,
      means:
        unserved[0] === META_GROUP && unserved.length === 1
          ? 'keys are still served, but the cluster configuration cannot be changed'
          : 'their keys can neither be read nor written',
      do:
        missing.length === 0
          ? repairOfAnswering(unserved, hosts, info)
          : (matchReleases(missing, info) ??
            openNetworkTo(missing, info) ??
            `${startAgain(missing)}; if a majority is gone for good, see docs/operations/tasks.md, "When most copies are lost"`),
    },
  ]
}

/** Returns the repair of groups without a leader whose nodes all answer. */
function repairOfAnswering(groups: readonly number[], hosts: readonly string[], info: ClusterInfo): string {
  const stopped = hostsWith('stopped', groups, info)
  if (stopped.length > 0)
    return `${restart(stopped)}; if the replicas stop again, see docs/operations/tasks.md, "When a shard has stopped"`
  if (groups.some((group) => isMostlyQuarantined(group, info)))
    return info.map.nodes.length === 1
      ? BUILD_NEW_CLUSTER
      : 'too many copies are quarantined: see docs/operations/tasks.md, "When most copies are lost"'
  const full = info.nodes.filter(
    (node) => node.state !== 'unreachable' && node.lowOnSpace && hosts.includes(node.id),
  )
  const repair =
    full.length > 0
      ? `free space on the disk of ${full.map(({ id }) => id).join(', ')}, which may be unable to catch up`
      : `repair the network between ${hosts.join(', ')}`
  return `${repair}, unless an election ends this within seconds`
}

export const unassignedSlots: Check = ({ map }) =>
  map.slots.every((shard) => shard !== 0)
    ? []
    : [
        {
          level: 'wrong',
          what: 'some slots are not assigned to a shard yet',
          means: 'the cluster is still forming, and does not serve all keys',
          do: 'start all nodes listed in --bootstrap',
        },
      ]

/** Both fractions are below 1, because the write that would exceed a quota of pinned entries is refused. */
export const QUOTA_FILLING = 0.8
export const QUOTA_FULL = 0.95

/** A database with an eviction policy is meant to be nearly full. Eviction keeps it below `QUOTA_FULL` while it has evictable keys. */
export const fullDatabases: Check = ({ nodes }) =>
  listDatabases(nodes)
    .filter(
      ({ bytes, bytesMax, policy }) =>
        bytesMax > 0 && bytes >= bytesMax * (policy === undefined ? QUOTA_FILLING : QUOTA_FULL),
    )
    .map(({ database, bytes, bytesMax, policy }) => ({
      level: bytes >= bytesMax * QUOTA_FULL ? 'wrong' : 'advice',
      what: `Redis database ${selectedNumber(database)} uses ${humanBytes(bytes)} of its ${humanBytes(bytesMax)}`,
      means:
        policy === undefined
          ? 'its keys are never evicted, so commands that add data fail with OOM once it is full'
          : `${policy} finds too few keys to evict, or the writers outrun it, so commands that add data may fail with OOM`,
      do: `remove finished jobs or add workers${policy === undefined ? '; if it is a cache, give it an --eviction-policy with "quorate redis"' : ''}; if the disks have room, raise the size limit: quorate rebalance set --max-bytes ${limitFor(Math.max(bytes, bytesMax))}`,
    }))

const MIB = 1_048_576

/** Returns the cluster's size limit at which a database of this size is half full. */
const limitFor = (bytes: number): string => `${Math.ceil((2 * bytes) / PINNED_DATABASE_FRACTION / MIB)}MiB`

/** Every replica counts each eviction that it applies, so a shard's count is the highest of its replicas. */
export const evictedQueues: Check = ({ nodes }) => {
  const counts = new Map<number, number>()
  for (const { group, queueEvictions } of nodes.flatMap((node): readonly ShardStatus[] => node.shards))
    if (queueEvictions > (counts.get(group) ?? 0)) counts.set(group, queueEvictions)
  const total = [...counts.values()].reduce((sum, count) => sum + count, 0)
  if (total === 0) return []
  const groups = [...counts.keys()].toSorted((one, other) => one - other)
  return [
    {
      level: 'advice',
      what: `${formatShards(groups)} evicted ${total === 1 ? '1 list or stream' : `${total} lists or streams`} without a time to live`,
      means: 'if such a key was a queue, its jobs are lost; the count starts again when the nodes restart',
      do: 'keep queues at the --redis port, in a database whose policy is noeviction or volatile-lru, and give cached lists a time to live',
    },
  ]
}

/** The lead shrinks by a tenth of the time that passes. */
const RECOVERY_FACTOR = 10

export const leadingLogClocks: Check = ({ nodes }) => {
  const leads = [...clockLeadsOf(nodes)].filter(([, leadMs]) => leadMs > 0)
  if (leads.length === 0) return []
  const leadMs = Math.max(...leads.map(([, ms]) => ms))
  return [
    {
      level: 'advice',
      what: `the log clock of ${formatShards(leads.map(([group]) => group))} is ${humanDuration(leadMs)} ahead of the wall clock`,
      means:
        'most clocks were ahead, so keys may have expired early; until the lead is gone, keys live a tenth longer, and slot moves may wait',
      do: `keep the clocks synchronized with NTP; the lead is gone in about ${humanDuration(leadMs * RECOVERY_FACTOR)}`,
    },
  ]
}

export const underReplicatedShards: Check = withPlan((view, info) => {
  const { copies, underWay, next, replaceAfterMs } = view
  const receivers = receiversOf(view, info)
  const isMoving = new Set([...underWay, ...next].map(({ group }) => group))
  // A shard only grows to an odd size, so one more node does not help a shard with one or three copies.
  const canGrow = (hosts: readonly string[]): boolean =>
    receivers.filter(({ name }) => !hosts.includes(name)).length > hosts.length % 2
  const short = shardsOf(info).filter(({ hosts }) => hosts.length < copies && canGrow(hosts))
  if (short.length === 0) return []
  const isRepairing = replaceAfterMs > 0 || short.every(({ group }) => isMoving.has(group))
  return [
    {
      level: 'wrong',
      what: `${formatShards(short.map(({ group }) => group))} ${short.length === 1 ? 'has' : 'have'} fewer than ${copies} copies`,
      means: 'under-replicated shards tolerate fewer node failures',
      do: placeCopies(view, isRepairing),
    },
  ]
})

/** Reports a node that leads far more shards than average although the policy is `even`. Its clients wait while other nodes are idle. */
export const unevenLeaders: Check = (info) => {
  // Nodes that do not report a leader policy spread their leaders evenly.
  if (typeof info.view === 'string' || (info.view.leaders ?? 'even') !== 'even') return []
  // Leaders are spread only over the preferred nodes, so a transfer to another node would not last.
  const preferred = new Set(preferredNodes(info.view).map(({ name }) => name))
  const serving = info.nodes.filter(
    ({ id, state, shards }) => state === 'serving' && shards.length > 0 && preferred.has(id),
  )
  const leads = new Map(serving.map(({ id }) => [id, [] as number[]]))
  for (const { group, leader } of info.shards)
    if (group !== META_GROUP && leader !== null) leads.get(leader)?.push(group)
  const ordered = [...leads].toSorted(([, one], [, other]) => other.length - one.length)
  const [busiest, led] = ordered[0] ?? ['', []]
  const total = ordered.reduce((sum, [, groups]) => sum + groups.length, 0)
  if (led.length <= Math.ceil(total / Math.max(1, ordered.length)) + 1) return []
  for (const [idle, own] of ordered.toReversed()) {
    const shard = led.find((group) => nodesOf(info.map, group).includes(idle))
    if (shard !== undefined && own.length < led.length - 1)
      return [
        {
          level: 'advice',
          node: busiest,
          what: `${busiest} leads ${led.length} of ${pluralize(total, 'shard')}`,
          means: 'the node carries more load than the others; leaders rebalance automatically within minutes',
          do: `quorate shard transfer-leader ${shard} --to ${idle}`,
        },
      ]
  }
  return []
}
