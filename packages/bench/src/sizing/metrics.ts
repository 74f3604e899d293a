// The metrics that `--sizing` measures at each size, and the terms in each metric's formula (docs/operations/sizing.md).
import type { Point } from '../arguments.ts'
import { KEY_BYTES } from '../load/keys.ts'

/** The overhead of an entry beyond its key and value. */
export const ENTRY_BYTES = 64

const dataBytes = ({ keys, valueBytes }: Point): number => keys * (KEY_BYTES + valueBytes + ENTRY_BYTES)

/** The variables in the formulas. The empty string is the constant term. */
export type Term = '' | 'S' | 'K' | 'V' | 'D'

export const terms: Readonly<
  Record<Term, { readonly means: string; readonly of: (point: Point) => number }>
> = {
  '': { means: '', of: () => 1 },
  S: { means: 'shards', of: ({ shards }) => shards },
  K: { means: 'millions of keys', of: ({ keys }) => keys / 1e6 },
  V: { means: 'value size in KB', of: ({ valueBytes }) => valueBytes / 1e3 },
  D: { means: 'MB of data: keys, values and 64 bytes per entry', of: (point) => dataBytes(point) / 1e6 },
}

export type SizingMetric =
  | `${'memory' | 'disk'}${'' | 'Peak'}MB`
  | `${'write' | 'read'}Bytes`
  | `${'leaderWrite' | 'followerWrite' | 'leaderRead'}Us`
  | 'idleBytesPerSecond'
  | 'idleCpuPercent'
  | 'restartSeconds'

/**
 * Memory and disk usage are the maximum over all nodes. Network traffic is the total for the cluster and its client, excluding TCP headers.
 */
export const sizingMetrics: Readonly<
  Record<SizingMetric, { readonly title: string; readonly terms: readonly Term[] }>
> = {
  memoryMB: { title: 'idle memory, MB', terms: ['', 'S', 'K', 'D'] },
  memoryPeakMB: { title: 'peak memory, MB', terms: ['', 'S', 'K', 'D'] },
  diskMB: { title: 'idle disk usage, MB', terms: ['', 'D'] },
  diskPeakMB: { title: 'peak disk usage, MB', terms: ['', 'D'] },
  writeBytes: { title: 'network per write, bytes', terms: ['', 'S', 'V'] },
  readBytes: { title: 'network per read, bytes', terms: ['', 'S', 'V'] },
  idleBytesPerSecond: { title: 'network while idle, bytes/s', terms: ['', 'S'] },
  leaderWriteUs: { title: "leader's CPU per write, us", terms: ['', 'S', 'K', 'V'] },
  followerWriteUs: { title: "follower's CPU per write, us", terms: ['', 'S', 'K', 'V'] },
  leaderReadUs: { title: "leader's CPU per read, us", terms: ['', 'S', 'K', 'V'] },
  idleCpuPercent: { title: 'CPU while idle, % of a core', terms: ['', 'S'] },
  restartSeconds: { title: 'restart of all nodes, s', terms: ['', 'S', 'K', 'D'] },
}

export type SizingResult = Point & Readonly<Record<SizingMetric, number>>
