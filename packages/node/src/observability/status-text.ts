// Writes the status document so that it fits one frame. If a node has very many shards, it names as many as fit, and the number of the
// others.
import { limits } from '@quorate/protocol'
import type { NodeStatus } from '../status.ts'

/** Bytes of a frame that are left for the text. */
export const STATUS_TEXT_BYTES: number = limits.frameBytes - 64

/** Returns JSON of at most `bytesMax` bytes in UTF-8. Shards that are not live come first. */
export function statusText(status: NodeStatus, bytesMax: number): string {
  const whole = JSON.stringify(status)
  if (Buffer.byteLength(whole) <= bytesMax) return whole
  const { nodes, shards } = status
  const counted = {
    ...status,
    nodes: [],
    shards: [],
    omitted: { nodes: nodes.length, shards: shards.length },
  }
  let left = bytesMax - Buffer.byteLength(JSON.stringify(counted))
  const shownNodes = fitting(nodes, left / 2)
  left -= Buffer.byteLength(JSON.stringify(shownNodes))
  const troubled = shards.filter(({ state }) => state !== 'live')
  const shownShards = fitting([...troubled, ...shards.filter(({ state }) => state === 'live')], left)
  return JSON.stringify({
    ...counted,
    nodes: shownNodes,
    shards: shownShards.toSorted((one, other) => one.group - other.group),
    omitted: { nodes: nodes.length - shownNodes.length, shards: shards.length - shownShards.length },
  })
}

/** Returns as many of the first items as have at most `bytes` together. */
function fitting<T>(items: readonly T[], bytes: number): T[] {
  let left = bytes
  const end = items.findIndex((item) => {
    left -= Buffer.byteLength(JSON.stringify(item)) + 1
    return left < 0
  })
  return end === -1 ? [...items] : items.slice(0, end)
}
