// Checks that leaders are near their majorities, and that the plan's preference for leaders can take effect.
import type { ClusterView } from '@quorate/client'
import { hasLabels, type Labels } from '@quorate/protocol'
import { labelText, preferredNodes } from '../cluster/labels.ts'
import { nodesOf } from '../cluster/ring.ts'
import { type Check, formatShards, withPlan } from './finding.ts'
import { type ShardDistances, shardDistances } from './majority-distances.ts'

/** The label that the advice introduces if no label of the nodes separates the near ones from the far ones. */
const NEW_LABEL = 'leads'
/** The advice names only a label that the shell and `--prefer-leaders` read back unchanged. */
const PLAIN_LABEL = /^[a-z\d_./-]*[a-z\d_]=[\w./:-]+$/

export const distantLeaders: Check = (info) => {
  const shards = shardDistances(info)
  // An operator may prefer a far node on purpose, for example because the applications run beside it.
  const chosen =
    typeof info.view === 'string' || info.view.preferLeaders === undefined
      ? []
      : preferredNodes(info.view).map(({ name }) => name)
  const distant = shards.filter(({ leader, far }) => far.includes(leader) && !chosen.includes(leader))
  if (distant.length === 0) return []
  const advice = typeof info.view === 'string' ? null : adviseOnPreference(info.view, shards, distant)
  return [...new Set(distant.map(({ leader }) => leader))].flatMap((leader) => {
    const led = distant.filter((shard) => shard.leader === leader)
    return led.slice(0, 1).map(({ group, leaderMs, nearest, nearestMs }) => ({
      level: 'advice' as const,
      node: leader,
      what: `${leader} leads ${formatShards(led.map((shard) => shard.group))} at ${Math.round(leaderMs)} ms from a majority, which ${nearest} reaches in ${Math.max(1, Math.round(nearestMs))} ms`,
      means: 'every write and every default read of those keys waits for that round trip',
      do:
        advice ??
        `quorate shard transfer-leader ${group} --to ${nearest}; this lasts until the leader moves again`,
    }))
  })
}

/** Returns the commands for a preference that keeps leaders off the far nodes, or null if each candidate is far in some other shard. */
function adviseOnPreference(
  { nodes, preferLeaders }: ClusterView,
  shards: readonly ShardDistances[],
  distant: readonly ShardDistances[],
): string | null {
  const far = new Set(shards.flatMap((shard) => shard.far))
  const helps = (names: readonly string[]): boolean =>
    !names.some((name) => far.has(name)) &&
    distant.every(({ near }) => near.some((name) => names.includes(name)))
  const namesWith = (wanted: Labels): string[] =>
    nodes.filter(({ labels }) => hasLabels(labels, wanted)).map(({ name }) => name)
  if (preferLeaders !== undefined && helps(namesWith(preferLeaders)))
    return `wait: leaders return to ${labelText(preferLeaders)} once its nodes have run steadily, at most five minutes later`

  // The advice names the helpful label with most nodes, because it still helps when one of them fails.
  const texts = new Map(
    nodes.flatMap(({ labels }) =>
      Object.entries(labels).map(([name, value]) => [`${name}=${value}`, { [name]: value }] as const),
    ),
  )
  const [best] = [...texts]
    .map(([text, label]) => ({ text, names: namesWith(label) }))
    .filter(({ text, names }) => PLAIN_LABEL.test(text) && helps(names))
    .toSorted((one, other) => other.names.length - one.names.length)
  if (best !== undefined) return `quorate rebalance set --prefer-leaders ${best.text}`

  const near = [...new Set(shards.flatMap((shard) => shard.near))].filter((name) => !far.has(name)).toSorted()
  if (!helps(near)) return null
  const outdated = namesWith({ [NEW_LABEL]: 'yes' }).filter((name) => far.has(name))
  return [
    ...outdated.map((name) => `quorate node label ${name} ${NEW_LABEL}=`),
    ...near.map((name) => `quorate node label ${name} ${NEW_LABEL}=yes`),
    `quorate rebalance set --prefer-leaders ${NEW_LABEL}=yes`,
  ].join(' && ')
}

export const unmetPreference: Check = withPlan((view, { map }) => {
  if (view.preferLeaders === undefined) return []
  const label = labelText(view.preferLeaders)
  const preferred = new Set(preferredNodes(view).map(({ name }) => name))
  const unmet = map.groups
    .slice(1)
    .filter(({ group }) => !nodesOf(map, group).some((name) => preferred.has(name)))
  if (unmet.length === 0) return []
  const groups = unmet.map(({ group }) => group)
  return [
    {
      level: 'advice',
      what:
        preferred.size === 0
          ? `leaders should prefer ${label}, but no node has that label`
          : `${formatShards(groups)} ${groups.length === 1 ? 'has' : 'have'} no copy on a node with ${label}`,
      means: 'the preference moves no copies, so any node may lead such a shard',
      do: 'end the preference: quorate rebalance set --prefer-leaders none; to keep one, prefer a label that a node of each shard has ("quorate node label" sets one)',
    },
  ]
})
