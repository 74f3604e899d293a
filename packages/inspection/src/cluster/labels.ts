// Shows and orders the labels and names of nodes, and finds the nodes that the plan prefers as leaders.
import type { ClusterView, NodeView } from '@quorate/client'
import { hasLabels, type Labels } from '@quorate/protocol'

export const labelText = (labels: Labels): string =>
  Object.entries(labels)
    .map(([name, value]) => `${name}=${value}`)
    .toSorted()
    .join(',')

/** Compares names in natural order, so `n2` comes before `n10`. */
export const byName = (one: string, other: string): number =>
  one.localeCompare(other, 'en', { numeric: true })

/** Returns the nodes that have the preferred labels, or all nodes without a preference. */
export const preferredNodes = ({ nodes, preferLeaders = {} }: ClusterView): NodeView[] =>
  nodes
    .filter(({ labels }) => hasLabels(labels, preferLeaders))
    .toSorted((one, other) => byName(one.name, other.name))
