// Checks for faults that come and go, and that the cluster's present state therefore hides: interrupted links and repeated elections.
import type { NodeStatus } from '@quorate/node'
import { humanDuration } from '../text/units.ts'
import { type Check, type ClusterInfo, type Finding, formatShards } from './finding.ts'
import { answering, overloadBehind } from './load-checks.ts'

/** One outage interrupts a link once, and causes one or two elections in a shard. */
const REPEATS_MIN = 3
/** A fault that has not recurred for this long is only advice, so that `doctor` passes soon after a repair. */
const ONGOING_MS = 60_000

export const interruptedLinks: Check = (info) => {
  const links = unstableLinks(info)
  const [worst] = links
  if (worst === undefined) return []
  const common = [worst.from, worst.to].filter((name) =>
    links.every(({ from, to }) => from === name || to === name),
  )
  const suspect = common.length === 1 ? common[0] : undefined
  const others = links.length - 1
  const more = others === 0 ? '' : `, and ${others} more ${others === 1 ? 'link' : 'links'} repeatedly`
  const { level, last } = recencyOf(links)
  return [
    {
      level,
      ...(suspect !== undefined && { node: suspect }),
      what: `the link from ${worst.from} to ${worst.to} was silent or lost ${worst.count} times in ten minutes${more}; ${last}`,
      means: `${suspect === undefined ? '' : `each of these links has ${suspect} at one end; `}packets are lost or a node pauses, which delays requests and can cause elections`,
      do: `measure the packet loss from ${worst.from} to ${worst.to} with "ping" or "mtr"; if there is none, check ${suspect ?? 'both nodes'} for CPU throttling and swapping, and look for a firewall that drops connections`,
      ...overloadBehind(
        answering(info).filter(({ id }) => id === worst.from || id === worst.to),
        worst.lastMsAgo,
      ),
    },
  ]
}

export const repeatedElections: Check = (info) => {
  const byGroup = new Map<number, { group: number; count: number; lastMsAgo: number }>()
  for (const { group, electionsWon } of answering(info).flatMap(({ shards }) => shards)) {
    if (electionsWon === undefined) continue
    const { count = 0, lastMsAgo = Infinity } = byGroup.get(group) ?? {}
    byGroup.set(group, {
      group,
      count: count + electionsWon.count,
      lastMsAgo: Math.min(lastMsAgo, electionsWon.lastMsAgo),
    })
  }
  const shards = repeated([...byGroup.values()])
  const [worst] = shards
  if (worst === undefined) return []
  const { level, last } = recencyOf(shards)
  const hosts = answering(info).filter((node) => node.shards.some(({ group }) => group === worst.group))
  return [
    {
      level,
      what: `${formatShards(shards.map(({ group }) => group))} had ${shards.length > 1 ? 'up to ' : ''}${worst.count} elections in ten minutes; ${last}`,
      ...explainElections(info, hosts, worst.lastMsAgo),
    },
  ]
}

/** A leader that is killed causes an election, and starts again only after it. */
function explainElections(
  info: ClusterInfo,
  hosts: readonly NodeStatus[],
  lastMsAgo: number,
): Pick<Finding, 'means' | 'do'> {
  const means = 'leaders keep losing contact with their followers, and requests wait during each election'
  const overload = overloadBehind(hosts, lastMsAgo)
  if (overload !== null) return overload
  if (unstableLinks(info).length > 0) return { means, do: 'repair the silent or lost links first' }
  const restarted = hosts
    .filter((node) => msSinceRestart(node) < lastMsAgo + ONGOING_MS)
    .map(({ id }) => id)
    .join(', ')
  return restarted === ''
    ? {
        means,
        do: 'look for crashes and slow disks with "quorate events --since 10m" on each node; check for packet loss, CPU throttling and swapping',
      }
    : {
        means: `${restarted} restarted meanwhile, and a node that is killed or crashes causes an election in each shard that it leads`,
        do: `look in the log of ${restarted} for the reason; stop a node with SIGTERM, so that it hands over its shards first`,
      }
}

const msSinceRestart = ({ boot, uptimeMs }: NodeStatus): number => (boot > 1 ? uptimeMs : Infinity)

/**
 * A restarted node may pause while it catches up. Interruptions that have ended within its first minute therefore do not count. If packets
 * are lost, the next interruption brings the link back into the list.
 */
function isExplainedByRestart(node: NodeStatus, lastMsAgo: number): boolean {
  const msAfterRestart = msSinceRestart(node) - lastMsAgo
  return msAfterRestart >= 0 && msAfterRestart < ONGOING_MS
}

const unstableLinks = (info: ClusterInfo) =>
  repeated(
    answering(info).flatMap(({ id: from, nodes }) =>
      nodes.flatMap(({ name: to, interruptions }) =>
        interruptions === undefined ? [] : [{ from, to, ...interruptions }],
      ),
    ),
  ).filter(
    ({ from, to, lastMsAgo }) =>
      !answering(info).some((node) => [from, to].includes(node.id) && isExplainedByRestart(node, lastMsAgo)),
  )

/** Returns the faults that have repeated, the most frequent first. */
const repeated = <Fault extends { readonly count: number }>(faults: readonly Fault[]): Fault[] =>
  faults.filter(({ count }) => count >= REPEATS_MIN).toSorted((one, other) => other.count - one.count)

function recencyOf(faults: readonly { readonly lastMsAgo: number }[]): {
  level: Finding['level']
  last: string
} {
  const msAgo = faults.reduce((least, { lastMsAgo }) => Math.min(least, lastMsAgo), Infinity)
  return { level: msAgo < ONGOING_MS ? 'wrong' : 'advice', last: `most recently ${humanDuration(msAgo)} ago` }
}
