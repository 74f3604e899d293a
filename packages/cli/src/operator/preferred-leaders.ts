// Reads and explains the labels of `quorate rebalance set --prefer-leaders`.
import type { ClusterView } from '@quorate/client'
import { labelText, preferredNodes } from '@quorate/inspection'
import { type Labels, normalizeLabelCase } from '@quorate/protocol'
import { UsageError } from '../exit-code.ts'
import { parseLabels } from './names.ts'

/**
 * Returns null for `none`.
 * @throws UsageError
 */
export function parsePreference(text: string, view: ClusterView): Labels | null {
  if (text.toLowerCase() === 'none') return null
  const invalid = new UsageError(
    `"${text}" is not a label with a value`,
    'use --prefer-leaders zone=a, or --prefer-leaders none to prefer no node',
  )
  const parts = text.split(',')
  if (!parts.every((part) => /^[^=]+=\s*\S/.test(part))) throw invalid
  const labels = Object.entries(parseLabels([text])).flatMap(([name, value]) =>
    value === null ? [] : [[name, value] as const],
  )
  if (labels.length !== parts.length)
    throw new UsageError(
      `"${text}" must name each label once, and separate the labels with commas`,
      'a node needs all the labels; to prefer two zones, give their nodes a common label',
    )
  return normalizeLabelCase(Object.fromEntries(labels), view)
}

/** Describes how a change affects the preference. */
export function explainPreference(before: ClusterView, after: ClusterView): string[] {
  const { preferLeaders } = after
  if (preferLeaders === undefined)
    return before.preferLeaders === undefined ? [] : ['leaders will prefer no node']
  const [label, names] = [labelText(preferLeaders), namesIn(after)]
  if (label === labelText(before.preferLeaders ?? {}) && names === namesIn(before)) return []
  return [
    names === ''
      ? `leaders prefer ${label}, but no node will have that label`
      : `leaders will prefer ${label}: ${names}`,
  ]
}

const namesIn = (view: ClusterView): string =>
  preferredNodes(view)
    .map(({ name }) => name)
    .join(', ')
