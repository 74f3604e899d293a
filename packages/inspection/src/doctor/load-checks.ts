// Reports leaders whose threads are full, and the clients that fill them (docs/operations/troubleshooting.md, "One client slows the others").
import type { NodeStatus } from '@quorate/node'
import { type ClientGroup, mergeGroups } from '@quorate/protocol'
import { describeClient } from '../cluster/client-ranking.ts'
import { humanDuration } from '../text/units.ts'
import type { Check, ClusterInfo, Finding } from './finding.ts'

/** A saturation or starvation counts for this long after its last sample, because samples can be late, and elections follow their cause. */
const AFTERMATH_MS = 5_000

const MANUAL = 'see docs/operations/troubleshooting.md, "One client slows the others"'

/** It is only advice, because a bulk job fills a thread on purpose. */
export const fullThreads: Check = (info) =>
  answering(info).flatMap((node): Finding[] => {
    const { id, saturation } = node
    if (saturation === undefined || saturation.lastMsAgo >= AFTERMATH_MS) return []
    const clients = clientsOf(node, info)
    const [first] = clients
    if (first === undefined) return []
    const isMost = 2 * first.workMsPerSecond > totalWork(clients)
    const waiting =
      saturation.thread === 'main'
        ? 'all requests to this node'
        : 'large calls, and the writes of their shards,'
    return [
      {
        level: 'advice',
        node: id,
        what: `the ${saturation.thread} thread of ${id} is full, and ${isMost ? 'most' : 'the largest part'} of its work comes from ${describeClient(first)}`,
        means: `${waiting} wait or time out; this has lasted ${humanDuration(saturation.forMs)}`,
        do: isMost
          ? `no action is needed for a bulk job; otherwise ${stop(first)}; ${MANUAL}`
          : 'compare the clients with "quorate clients"; if their load is wanted, add nodes',
      },
    ]
  })

/**
 * Returns the explanation of a fault between `fromMsAgo` and `toMsAgo`, if one of the nodes was starved of CPU then, or clients filled
 * its main thread. Such a node is late to send heartbeats and to notice finished writes, which looks like lost packets and a slow disk.
 */
export function overloadBehind(
  nodes: readonly NodeStatus[],
  fromMsAgo: number,
  toMsAgo: number = fromMsAgo,
): Explanation | null {
  const starved = starvationBehind(nodes, fromMsAgo, toMsAgo)
  const full = saturationBehind(nodes, fromMsAgo, toMsAgo)
  if (starved === null || full === null) return starved ?? full
  // Either can cause the other: a heavy client stalls a node, and a CPU quota lets little work fill its thread.
  return {
    means: `${starved.means}; ${full.means}`,
    do: `${starved.do}; if the nodes have enough CPU, ${full.do}`,
  }
}

type Explanation = Pick<Finding, 'means' | 'do'>

function starvationBehind(
  nodes: readonly NodeStatus[],
  fromMsAgo: number,
  toMsAgo: number,
): Explanation | null {
  for (const { id, starvation } of nodes) {
    if (starvation === undefined) continue
    const { stallMs, ownStallMs, forMs, lastMsAgo } = starvation
    if (lastMsAgo - AFTERMATH_MS > fromMsAgo || toMsAgo > lastMsAgo + forMs) continue
    const [who, where] =
      ownStallMs > 0
        ? [`${id} was`, `the machine of ${id}`]
        : ['most nodes were', `the machines of the nodes other than ${id}`]
    return {
      means: `${who} starved of CPU at that time, and kept stalling for up to ${ownStallMs || stallMs} ms`,
      do: `look for a CPU quota, busy processes and swapping on ${where}, and give each node its own core; see docs/operations/troubleshooting.md, "Nodes are starved of CPU"`,
    }
  }
  return null
}

function saturationBehind(
  nodes: readonly NodeStatus[],
  fromMsAgo: number,
  toMsAgo: number,
): Explanation | null {
  const full = nodes.find(
    ({ saturation }) =>
      saturation?.thread === 'main' &&
      saturation.lastMsAgo - AFTERMATH_MS <= fromMsAgo &&
      toMsAgo <= saturation.lastMsAgo + saturation.forMs,
  )
  if (full === undefined) return null
  return {
    means: `clients filled the main thread of ${full.id} at that time, which delays all that the node does`,
    do: `find the busiest client with "quorate clients", and run doctor again after the load has ended; ${MANUAL}`,
  }
}

export const answering = ({ nodes }: ClusterInfo): NodeStatus[] =>
  nodes.filter((node) => node.state !== 'unreachable')

/**
 * Returns the clients whose work reaches the node. The work of another node's link is divided among the Redis clients behind it. Their
 * shards are not known, so two busy clients that share a port and a token, but use different leaders, can be confused.
 */
function clientsOf({ id, busiestClients }: NodeStatus, info: ClusterInfo): ClientGroup[] {
  return mergeGroups(
    mergeGroups(busiestClients).flatMap((group) => {
      if (group.link === null) return [group]
      const port = answering(info).find((node) => node.id === group.link)
      const behind = (port?.busiestClients ?? []).filter(
        ({ protocol, token }) => protocol === 'redis' && token === group.token,
      )
      if (behind.length === 0) return [group]
      // The node's own Redis clients are in its list already.
      if (group.link === id) return []
      const scale = group.workMsPerSecond / totalWork(behind)
      return behind.map((one) => ({ ...one, workMsPerSecond: one.workMsPerSecond * scale }))
    }),
  )
}

const totalWork = (groups: readonly ClientGroup[]): number =>
  groups.reduce((sum, { workMsPerSecond }) => sum + workMsPerSecond, 0)

const stop = ({ token }: ClientGroup): string =>
  token === null
    ? 'stop that application'
    : `stop that application, or revoke the token ${token}, which locks out all its users`
