// Warns if a change of the plan would not fit the nodes' disks (docs/operations/sizing.md).
import type { PlanChange } from '@quorate/client'
import { capacitiesOf, humanBytes, sharesDisk, sum } from '@quorate/inspection'
import type { NodeStatus } from '@quorate/node'
import { hasSpaceFor } from '@quorate/protocol'
import type { OperatorOverview } from './overview.ts'
import { bytesToCopy } from './sizes.ts'

/** Returns warnings, and never refuses, because the operator may know that the disks will grow or the cache will not fill. */
export function diskWarnings(after: OperatorOverview, change: PlanChange): string[] {
  const movesCopies = [change.drain, change.copies, change.moves, change.labels].some(
    (one) => one !== undefined,
  )
  const changesLoad =
    (movesCopies && after.view.next.length > 0) ||
    change.maxBytes !== undefined ||
    change.shards !== undefined
  return changesLoad ? [...copyWarnings(after), ...limitWarnings(after)] : []
}

function copyWarnings({ view, nodes, sizes }: OperatorOverview): string[] {
  const reports = nodes.filter((node) => node.state !== 'unreachable')
  const comingBytes = ({ id }: NodeStatus): number =>
    bytesToCopy(
      view.next.map((move) => ({ ...move, coming: move.coming.filter((name) => name === id) })),
      sizes,
    )
  return reports.flatMap((node) => {
    const { id, disk } = node
    const bytes = sum(reports.filter((other) => sharesDisk(node, other)).map(comingBytes))
    if (disk === undefined || comingBytes(node) === 0 || hasSpaceFor(disk, bytes)) return []
    return `the disk of ${id} may fill up: it will receive ${humanBytes(bytes)}, has ${humanBytes(disk.freeBytes)} free, and takes no writes below ${humanBytes(disk.reserveBytes)}`
  })
}

function limitWarnings({ view, nodes }: OperatorOverview): string[] {
  const { maxBytes = 0 } = view
  const [smallest] = capacitiesOf(view, nodes).toSorted((one, other) => one.onDisk - other.onDisk)
  if (smallest === undefined || maxBytes <= smallest.onDisk) return []
  return [
    `the disk of ${smallest.name} can carry a size limit of about ${humanBytes(smallest.onDisk)}, not ${humanBytes(maxBytes)}; a full disk refuses writes instead of evicting`,
  ]
}
