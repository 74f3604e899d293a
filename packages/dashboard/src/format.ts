// Formats numbers for display, extracts commands from advice text, and builds the page's headlines.
import { pluralize } from '@quorate/inspection/browser'
import type { ClusterHistory } from './history.ts'
import type { ClusterOverview } from './overview.ts'

/** Formats a rate or a count: `0.5`, `950`, `12.3k`, `4.5M`. */
export function formatCount(value: number | null): string {
  if (value === null) return '–'
  if (value < 10) return oneDecimal(value)
  if (value < 10_000) return formatInteger(value)
  return value < 1_000_000 ? `${oneDecimal(value / 1000)}k` : `${oneDecimal(value / 1_000_000)}M`
}

const oneDecimal = (value: number): string => String(Number(value.toFixed(1)))

/** Formats a count with all its digits: `1,234,567`. */
export const formatInteger = (value: number | null): string =>
  value === null ? '–' : value.toFixed(0).replaceAll(/\B(?=(?:\d{3})+$)/g, ',')

/** Formats Unix time as local time: `14:05:09`. */
export const timeOfDay = (seconds: number): string => new Date(seconds * 1000).toTimeString().slice(0, 8)

export const groupName = (group: unknown): string =>
  group === 0 ? 'the meta group' : `shard ${String(group)}`

export const milliseconds = (value: number | null): string =>
  value === null ? '–' : `${formatCount(value)} ms`

export const percent = (fraction: number | null): string =>
  fraction === null ? '–' : `${oneDecimal(fraction * 100)} %`

export interface Advice {
  readonly before: string
  /** A command that can be run verbatim, or empty if the sentence contains none. */
  readonly command: string
  readonly after: string
}

/**
 * Finds the first command in a sentence from `quorate doctor`. A command starts the sentence or follows a colon, and ends at a comma or
 * semicolon.
 */
export function adviceOf(sentence: string): Advice {
  const match = /(?:^|: )(quorate [^,;]+)/.exec(sentence)
  const command = match?.[1] ?? ''
  if (match === null) return { before: sentence, command, after: '' }
  const start = match.index + match[0].length - command.length
  return { before: sentence.slice(0, start), command, after: sentence.slice(start + command.length) }
}

/** Formats a duration: `45 s`, `12 min 5 s`, `3 h`, `2 d 13 h`, or `–` for none. */
export function formatDuration(ms: number | null): string {
  if (ms === null) return '–'
  const seconds = Math.ceil(ms / 1000)
  if (seconds < 120) return `${seconds} s`
  if (seconds < 3600) return twoUnits(seconds, 's', 60, 'min')
  const minutes = Math.round(seconds / 60)
  return minutes < 1440 ? twoUnits(minutes, 'min', 60, 'h') : twoUnits(Math.round(minutes / 60), 'h', 24, 'd')
}

const twoUnits = (count: number, unit: string, factor: number, larger: string): string =>
  `${Math.floor(count / factor)} ${larger}${count % factor === 0 ? '' : ` ${count % factor} ${unit}`}`

/** Returns the ttl that is left at `now` of an entry that had `leftMs` at `readAt`. Null is no ttl. */
export const leftAt = (now: number, readAt: number, leftMs: number | null): number | null =>
  leftMs === null ? null : leftMs - Math.max(0, now - readAt)

export const formatTtl = (leftMs: number | null): string =>
  leftMs === null ? 'none' : leftMs <= 0 ? 'elapsed' : formatDuration(leftMs)

const NAMES_SHOWN = 5

/** Joins the first few items, because a large cluster may have hundreds. */
export const shortList = (items: readonly string[]): string =>
  [
    ...items.slice(0, NAMES_SHOWN),
    ...(items.length > NAMES_SHOWN ? [`${items.length - NAMES_SHOWN} more`] : []),
  ].join(', ')

/** Returns null if the history is complete. */
export function describeMissingHistory({ missing }: ClusterHistory): string | null {
  if (missing.length === 0) return null
  const nodes = missing.map(({ node, seconds }) => `${node} (${seconds} s)`)
  return `History is missing from ${shortList(nodes)}. The cluster's figures are unknown while such a node leads a shard, and otherwise leave it out.`
}

/** `warn` if something is wrong although all shards are served, and `bad` if clients can notice it. */
export function severityOf({ findings, shards, servedShards }: ClusterOverview): 'good' | 'warn' | 'bad' {
  if (findings.every(({ level }) => level !== 'wrong')) return 'good'
  return shards > 0 && servedShards === shards ? 'warn' : 'bad'
}

/** Returns the page's headline. It counts advice as `quorate doctor` does. If something is wrong, it says whether all shards are served. */
export function verdictOf({ findings, checks, shards, servedShards }: ClusterOverview): string {
  const wrong = findings.filter(({ level }) => level === 'wrong').length
  if (findings.length === 0) return `All is well: ${checks} checks found nothing wrong`
  if (wrong === 0) return `${checks} checks found nothing wrong; ${findings.length} could be better`
  const trouble = `${pluralize(wrong, 'thing')} ${wrong === 1 ? 'is' : 'are'} wrong`
  if (shards === 0) return trouble
  return servedShards === shards
    ? `${trouble}, but every shard is served`
    : `${trouble}, and ${servedShards} of ${pluralize(shards, 'shard')} ${servedShards === 1 ? 'is' : 'are'} served`
}

/** Explains why the refresh failed, and warns that the displayed data is outdated. */
export function describeFetchError(
  reason: string,
  last: { readonly at: number; readonly picture: ClusterOverview } | undefined,
): string {
  if (last === undefined) return reason
  const { servedBy } = last.picture
  const old = `${reason.trim()}. The data below is from ${timeOfDay(last.at)}.`
  return servedBy === undefined
    ? old
    : `${old} This page comes from ${servedBy}: try the page of another node.`
}
