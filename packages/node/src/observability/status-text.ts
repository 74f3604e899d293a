// Serializes the status document to fit in one frame. If a node has too many shards, the document lists as many as fit and reports how many
// were omitted.
import { limits } from '@quorate/protocol'
import type { NodeStatus } from '../status.ts'

/** Bytes available in a frame for the status text. */
export const STATUS_TEXT_BYTES: number = limits.frameBytes - 64

/**
 * Returns JSON of at most `bytesMax` bytes in UTF-8. If not all shards fit, live shards are omitted first, so that problems stay visible.
 */
export function statusText(status: NodeStatus, bytesMax: number): string {
  const whole = JSON.stringify(status)
  if (Buffer.byteLength(whole) <= bytesMax) return whole
  // The traffic grows with the shards too, and a part of it would make the other shards seem idle.
  const { nodes, shards, traffic: _, ...rest } = status
  const counted = {
    ...rest,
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

/** Returns the longest prefix of `items` whose JSON fits in `bytes`. */
function fitting<T>(items: readonly T[], bytes: number): T[] {
  let left = bytes
  const end = items.findIndex((item) => {
    left -= Buffer.byteLength(JSON.stringify(item)) + 1
    return left < 0
  })
  return end === -1 ? [...items] : items.slice(0, end)
}
