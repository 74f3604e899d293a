// The table of the nodes' disks in `quorate status`.
import { diskUsageCategories, humanBytes, type ListedNode, usedBytesOf } from '@quorate/inspection'
import { type Cell, formatTable } from '../terminal/table.ts'

/** Returns the table after an empty line, or nothing if no node reports its disk. */
export function diskTable(nodes: readonly ListedNode[], color: boolean): string {
  const rows = nodes.flatMap((node): Cell[][] => {
    if (node.state === 'unreachable' || node.disk === undefined) return []
    const { id, disk, lowOnSpace } = node
    const free = humanBytes(disk.freeBytes)
    const sizes = [
      disk.reserveBytes,
      usedBytesOf(disk),
      ...diskUsageCategories.map((part) => disk.used?.[part] ?? null),
    ]
    const cells = sizes.map((bytes) => (bytes === null ? '-' : humanBytes(bytes)))
    return [[id, lowOnSpace ? { text: free, style: 'red' } : free, ...cells]]
  })
  const head = ['DISK', 'FREE', 'RESERVE', 'USED', ...diskUsageCategories.map((part) => part.toUpperCase())]
  return rows.length === 0 ? '' : `\n${formatTable([head, ...rows], color)}`
}
