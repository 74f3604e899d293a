// Merges the busiest and largest keys of several nodes into one summary. Each node reports on the shards that it leads.
import {
  type Accesses,
  type HotResponse,
  isBinaryName,
  prefixAccesses,
  prefixSizes,
  splitDatabase,
  unsampledBytes,
} from '@quorate/inspection/browser'
import { linkTo, type Query } from './route.ts'
import { byteEscapesOf, escapeSearch } from './text.ts'

const ROWS_MAX = 10
/** A longer prefix may not fit into the URL of a request. */
const PREFIX_LENGTH_MAX = 1024

export interface HotSummary {
  /** The nodes that contributed measurements, and the total number of shards that they lead. */
  readonly nodes: readonly string[]
  readonly shards: number
  /** Duration of the measurement. */
  readonly seconds: number
  readonly operationsPerSecond: number
  readonly busiestKeys: readonly HotRow[]
  readonly busiestPrefixes: readonly HotRow[]
  /** Misses per second. */
  readonly missedPrefixes: readonly HotRow[]
  /** Fraction of the entries sampled to find the largest keys, from 0 to 1. */
  readonly seen: number
  readonly largestKeys: readonly HotRow[]
  readonly largestPrefixes: readonly HotRow[]
  readonly unsampledBytes: number
}

export interface HotRow {
  readonly name: string
  /** A rate per second, or bytes. Null if the sample supports no estimate. */
  readonly amount: number | null
  /** The rates per second of a prefix. */
  readonly accesses?: Accesses | undefined
}

export function summarizeHot(reports: readonly HotResponse[]): HotSummary {
  const entries = sum(reports.map((report) => report.entries))
  const rates = prefixAccesses(reports, ({ seconds }) => 1 / seconds)
  return {
    nodes: reports.filter(({ shards }) => shards.length > 0).map(({ node }) => node),
    shards: new Set(reports.flatMap(({ shards }) => shards)).size,
    seconds: Math.max(0, ...reports.map(({ seconds }) => seconds)),
    operationsPerSecond: sum(reports.map(({ operations, seconds }) => operations / seconds)),
    busiestKeys: top(
      reports.flatMap(({ busiestKeys, seconds }) =>
        busiestKeys.map(({ key, operations }) => ({ name: key, amount: operations / seconds })),
      ),
    ),
    busiestPrefixes: top(
      reports.flatMap(({ busiestPrefixes, seconds }) =>
        busiestPrefixes.map(({ prefix, operations }) => ({ name: prefix, amount: operations / seconds })),
      ),
    ).map(({ name, amount }) => ({ name, amount, accesses: rates.get(name) })),
    missedPrefixes: [...rates]
      .filter(([, { misses }]) => misses > 0)
      .slice(0, ROWS_MAX)
      .map(([name, accesses]) => ({ name, amount: accesses.misses, accesses })),
    seen: entries === 0 ? 1 : sum(reports.map(({ entriesSeen }) => entriesSeen)) / entries,
    largestKeys: top(
      reports.flatMap(({ largestKeys }) =>
        largestKeys.map(({ key, bytes }) => ({ name: key, amount: bytes })),
      ),
    ),
    largestPrefixes: prefixSizes(reports)
      .slice(0, ROWS_MAX)
      .map(({ name, bytes }) => ({ name, amount: bytes })),
    unsampledBytes: unsampledBytes(reports),
  }
}

const sum = (numbers: readonly number[]): number => numbers.reduce((all, one) => all + one, 0)

/** Sums rows with the same name before ranking, because a prefix spans all shards and so appears in several nodes' reports. */
function top(rows: readonly { readonly name: string; readonly amount: number }[]): HotRow[] {
  const amounts = new Map<string, number>()
  for (const { name, amount } of rows) amounts.set(name, (amounts.get(name) ?? 0) + amount)
  return [...amounts]
    .map(([name, amount]) => ({ name, amount }))
    .toSorted((one, other) => other.amount - one.amount)
    .slice(0, ROWS_MAX)
}

/** Returns the link that groups the keys below a prefix. It leads to the key browser if there is nothing new to group, or no way to ask. */
export const linkBelow = (prefix: string, shown: string): string =>
  prefix === shown || isBinaryName(prefix) || prefix.length > PREFIX_LENGTH_MAX
    ? linkTo('keys', searchFor(prefix))
    : linkTo('hot', { prefix })

/** Returns the key browser's search for a key or prefix of a report. Internal keys have a zero byte, and belong to no database. */
export function searchFor(key: string): Query {
  const { database, name } = splitDatabase(key)
  const match = isBinaryName(key)
    ? name.slice(2).replaceAll(/../g, '\\x$&')
    : escapeSearch(name.replaceAll(/[*\\]/g, byteEscapesOf))
  return { db: database === 0 && match.includes('\\x00') ? 'all' : String(database), match }
}
