// Checks the free space, the health and the speed of each node's disk.
import type { NodeStatus, ShardStatus } from '@quorate/node'
import { assessGroups, laggingVoters } from '@quorate/protocol'
import { sum } from '../cluster/cache-totals.ts'
import type { ListedNode } from '../cluster/cluster-status.ts'
import { humanBytes } from '../text/units.ts'
import { type Check, type Finding, withPlan } from './finding.ts'
import { overloadBehind } from './load-checks.ts'
import { retire, startEmpty } from './repair-steps.ts'
import { isDispensable } from './voters.ts'

/** A node's `meanWriteMs` covers this time. */
const MEAN_WRITE_SPAN_MS = 60_000
/** A disk is reported as slow at this latency, because every acknowledgement waits for a disk write. Suitable disks take 1 to 10 ms. */
const SLOW_WRITE_MS = 100
/**
 * A node should have room to grow by this fraction of its entries' size. The reserve alone would warn too late on a large disk. With less
 * room, value files stay below 1.25 times their live bytes, which costs more copies (docs/internals/storage.md, "Value files").
 */
const GROWTH_FRACTION = 0.25
/** The advice asks for this much more than ends the finding, so that the next few writes do not bring it back. */
const FREE_FACTOR = 1.25
/** The last quarter of a log's segment numbers lasts eight months at 100 MB/s, even with the segments of the smallest disk. */
const LOG_LIFETIME_WARNING = 0.75

export const fullDisks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { id, disk, lowOnSpace } = node
    const snapshotBytes = snapshotBytesOf(id, nodes)
    const wantedBytes = wantedFreeBytes(node, snapshotBytes)
    const isShort = disk !== undefined && disk.freeBytes < wantedBytes
    if (!lowOnSpace && !isShort) return []
    const free = freeSpace(id, nodes)
    if (lowOnSpace || disk === undefined)
      return [
        {
          level: 'wrong',
          node: id,
          what: `the disk of ${id} is full`,
          means:
            'its replicas may fall behind until it has room, so its shards survive one failure less; if most disks of a shard are full, it refuses writes, but not reads and deletes',
          do: free,
        },
      ]
    if (disk.freeBytes < disk.reserveBytes + snapshotBytes && snapshotBytes > 0)
      return [
        {
          level: 'wrong',
          node: id,
          what: `the disk of ${id} may have no space for the snapshots that it needs`,
          means:
            'a snapshot is stored beside the entries that it replaces, and without it the node stays behind',
          do: free,
        },
      ]
    return [
      {
        level: 'advice',
        node: id,
        what: `the disk of ${id} has only ${humanBytes(disk.freeBytes)} free`,
        means: `below ${humanBytes(disk.reserveBytes)}, the node stops taking writes`,
        do: free,
      },
    ]
  })

/** Returns the step that gives the node enough space to catch up, and to end the findings about its disk. */
export function freeSpace(name: string, nodes: readonly ListedNode[]): string {
  const node = nodes.find(({ id }) => id === name)
  // A node that cannot query its file system reports no sizes, and a quota does not show in the free bytes.
  if (node?.state === 'unreachable' || node?.disk === undefined) return freeUpTo(name)
  return freeUpTo(name, wantedFreeBytes(node, snapshotBytesOf(name, nodes)), node.disk.freeBytes)
}

/** Returns the step that leaves the node more than `wantedBytes` free. Without sizes, it names no amount. */
export function freeUpTo(name: string, wantedBytes: number = 0, freeBytes: number = 0): string {
  const amount = freeBytes < wantedBytes ? humanBytes(FREE_FACTOR * wantedBytes - freeBytes) : 'space'
  return `free ${amount} on the disk of ${name} or enlarge it, but delete no file in its data directory`
}

/** Returns the free bytes below which a disk is reported: the reserve, and at least as much again. */
function wantedFreeBytes({ disk, shards }: NodeStatus, snapshotBytes: number): number {
  const reserveBytes = disk?.reserveBytes ?? 0
  const growthBytes = GROWTH_FRACTION * sum(shards.map(({ bytes }) => bytes))
  return reserveBytes + Math.max(reserveBytes, growthBytes, snapshotBytes)
}

/** Returns the size of all snapshots that the node may need. They arrive together, and LevelDB frees the replaced rows only later. */
const snapshotBytesOf = (name: string, nodes: readonly ListedNode[]): number =>
  sum(
    assessGroups<ShardStatus>(nodes)
      .filter((group) => laggingVoters(group).includes(name))
      .map(({ leader }) => leader?.bytes ?? 0),
  )

export const endingLogs: Check = withPlan((view, info) =>
  info.nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { lifetimeUsed } = node.log
    if (lifetimeUsed < LOG_LIFETIME_WARNING) return []
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the log of ${node.id} has used ${Math.floor(100 * lifetimeUsed)} % of its segment numbers`,
        means:
          'at 100 % the node halts for good with LOG_ENDED, and nodes of the same age get there together',
        do: `to replace the node, ${retire(node.id, view, info)}`,
      },
    ]
  }),
)

export const unhealthyDisks: Check = withPlan((view, info) =>
  view.nodes
    .filter(({ state }) => state === 'unfit')
    .map(({ name }) => ({
      level: 'wrong',
      node: name,
      what: `the disk of ${name} is unhealthy`,
      means: 'the disk is stalled or holds corrupt data, so the node cannot lead shards',
      do: [
        `repair the disk of ${name}, whose log names the fault`,
        ...(isDispensable(name, info) ? [`if the disk is broken, replace it and ${startEmpty(name)}`] : []),
        `to give up the node, ${retire(name, view, info)}`,
      ].join('; '),
    })),
)

export const slowDisks: Check = ({ nodes }) =>
  nodes.flatMap((node): Finding[] => {
    if (node.state === 'unreachable') return []
    const { meanWriteMs } = node.log
    if (meanWriteMs == null || meanWriteMs < SLOW_WRITE_MS) return []
    // Stalls explain slow writes only if they are this node's own, and at least as long.
    const { starvation, ...unstarved } = node
    const overload = overloadBehind(
      [(starvation?.ownStallMs ?? 0) >= meanWriteMs ? node : unstarved],
      MEAN_WRITE_SPAN_MS,
      0,
    )
    const what = `${node.id} took ${Math.round(meanWriteMs)} ms to finish a write in the last minute`
    if (overload !== null) return [{ level: 'wrong', node: node.id, what, ...overload }]
    return [
      {
        level: 'wrong',
        node: node.id,
        what: `the disk of ${node.id} takes ${Math.round(meanWriteMs)} ms for a write`,
        means:
          'writes to the shards that this node leads are slow, and leadership may move to other nodes; the figure covers the last minute',
        do: `relieve the disk of ${node.id} of other processes, or raise its IOPS limit; "iostat -x 5" shows its load`,
      },
    ]
  })
