// Formats numbers for display, extracts commands from advice text, and builds the page's headlines.
import type { Sample } from './time-series.ts'
import type { ClusterOverview } from './overview.ts'

/** Formats a rate or a count: `0.5`, `950`, `12.3k`, `4.5M`. */
export function formatCount(value: number | null): string {
  if (value === null) return '–'
  if (value === 0) return '0'
  if (value < 10) return value.toFixed(1)
  if (value < 10_000) return value.toFixed(0)
  return value < 1_000_000 ? `${(value / 1000).toFixed(1)}k` : `${(value / 1_000_000).toFixed(1)}M`
}

/** Formats a count with its noun: `1 node`, `3 nodes`. */
export const pluralize = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`

export const milliseconds = (value: number | null): string =>
  value === null ? '–' : `${formatCount(value)} ms`

export const percent = (fraction: number | null): string =>
  fraction === null ? '–' : `${Math.round(fraction * 100)} %`

const units = ['B', 'KiB', 'MiB', 'GiB', 'TiB']

export function bytes(value: number | null): string {
  if (value === null) return '–'
  const power = value < 1 ? 0 : Math.min(units.length - 1, Math.floor(Math.log2(value) / 10))
  const scaled = value / 1024 ** power
  return `${scaled < 10 && power > 0 ? scaled.toFixed(1) : scaled.toFixed(0)} ${units[power] ?? ''}`
}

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

/** Formats a remaining ttl: `45 s`, `12 min`, `3 h`, `5 d`, or `–` for an entry that never expires. */
export function formatTtl(leftMs: number | null): string {
  if (leftMs === null) return '–'
  const seconds = leftMs / 1000
  if (seconds < 120) return `${Math.ceil(seconds)} s`
  if (seconds < 7200) return `${Math.round(seconds / 60)} min`
  return seconds < 172_800 ? `${Math.round(seconds / 3600)} h` : `${Math.round(seconds / 86_400)} d`
}

/** Returns the page's headline. If something is wrong, the headline also states whether all shards are still served. */
export function verdictOf({ findings, checks, shards, servedShards }: ClusterOverview): string {
  const wrong = findings.filter(({ level }) => level === 'wrong').length
  if (wrong === 0) return `All is well: ${checks} checks found nothing wrong`
  const trouble = `${pluralize(wrong, 'thing')} ${wrong === 1 ? 'is' : 'are'} wrong`
  if (shards === 0) return trouble
  return servedShards === shards
    ? `${trouble}, but every shard is served`
    : `${trouble}, and ${servedShards} of ${pluralize(shards, 'shard')} ${servedShards === 1 ? 'is' : 'are'} served`
}

/** Explains why the refresh failed, and warns that the displayed data is outdated. */
export function describeFetchError(reason: string, last: Sample | undefined): string {
  if (last === undefined) return reason
  const { servedBy } = last.picture
  const old = `${reason.trim()}. The data below is from ${new Date(last.at * 1000).toLocaleTimeString()}.`
  return servedBy === undefined
    ? old
    : `${old} This page comes from ${servedBy}: try the page of another node.`
}
