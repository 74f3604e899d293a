// The six numbers at the top of the overview, and the limits of the cache and of the plain port's databases.
import {
  type CacheTotals,
  hitRateOf,
  humanBytes,
  pluralize,
  selectedNumber,
  totalSize,
  usageText,
} from '@quorate/inspection/browser'
import { formatCount, formatInteger, milliseconds, percent } from '../format.ts'
import type { Series } from '../history.ts'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview } from '../overview.ts'
import { linkTo } from '../route.ts'
import { bar, type ViewProps } from './parts.ts'

const SPARKLINE_SAMPLES = 60
/** A database or cache that is this full is shown as a warning, if it refuses writes at its limit instead of evicting. */
const NEARLY_FULL = 0.8

const UNKNOWN = 'unknown'

export function Tiles({ picture }: ViewProps): Markup {
  const { totals, activity, history, placement } = picture
  const { cache } = history
  const unknownShards = placement.filter(({ keys }) => keys === null).length
  /** Shows a total, or a lower bound if some shards are unknown. */
  const totalTile = (title: string, value: string, note: string, figure: Markup): Markup => {
    if (totals === null) return tile(title, '–', UNKNOWN, figure)
    if (unknownShards === 0) return tile(title, value, note, figure)
    return tile(title, `≥${value}`, `${pluralize(unknownShards, 'shard')} unknown`, figure)
  }
  const { bytes = 0, maxBytes = 0 } = totals === null ? {} : totalSize(totals)
  const operations = cache.reads.map((reads, at) =>
    reads === null ? null : reads + (cache.writes[at] ?? 0) + (cache.nearHits[at] ?? 0),
  )
  const { rate, period } = hitRateWithPeriod(picture)
  return html`<dl class="tiles">
      ${totalTile('Keys', formatInteger(totals?.keys ?? null), 'internal keys included', sparkline(cache.keys))}
      ${totalTile(
        'Size',
        humanBytes(bytes),
        maxBytes === null
          ? 'cache and databases'
          : maxBytes === 0
            ? 'no limit'
            : `${percent(bytes / maxBytes)} of ${humanBytes(maxBytes)}`,
        maxBytes === null || maxBytes === 0 || unknownShards > 0
          ? sparkline(cache.bytes)
          : bar(bytes / maxBytes),
      )}
      ${tile('Hit rate', percent(rate), period, sparkline(cache.hitRate))}
      ${tile(
        'Operations/s',
        formatCount(activity && activity.reads + activity.writes + activity.nearHits),
        activity === null ? UNKNOWN : `${formatCount(activity.writes)} writes/s`,
        sparkline(operations),
      )}
      ${tile(
        'Latency, p99',
        milliseconds(activity?.p99Ms ?? null),
        activity === null
          ? UNKNOWN
          : activity.p50Ms === null
            ? 'no requests'
            : `median ${milliseconds(activity.p50Ms)}`,
        sparkline(cache.p99Ms),
      )}
      ${totalTile(
        'Evictions',
        formatInteger(totals?.evictions ?? null),
        activity === null ? 'rate unknown' : `${formatCount(activity.evictions)} per second`,
        sparkline(cache.evictions),
      )}
    </dl>
    ${
      totals !== null &&
      (totals.databases.length > 0 || totals.policy !== undefined) &&
      html`<ul class="panel databases">
        ${cacheUsage(totals)}${totals.databases.map(databaseUsage)}
      </ul>`
    }`
}

function tile(title: string, value: string, note: string, figure: Markup): Markup {
  const [number, unit] = value.split(' ')
  return html`<div class="panel tile">
    <dt>${title}</dt>
    <dd class="value">${number}${unit !== undefined && html`<small>${` ${unit}`}</small>`}</dd>
    <dd class="note">${note}</dd>
    <dd class="figure" aria-hidden="true">${figure}</dd>
  </div>`
}

/** Without recent reads, the totals of the nodes take their place, unless a node's total is unknown. */
function hitRateWithPeriod({ history: { recentReads }, totals, nodes }: ClusterOverview): {
  rate: number | null
  period: string
} {
  const period = `in the last ${recentReads?.seconds === 60 ? 'minute' : `${recentReads?.seconds} s`}`
  const recent = recentReads && hitRateOf(recentReads)
  if (recent !== null) return { rate: recent, period }
  const total = totals !== null && nodes.every(({ leads }) => leads !== null) ? hitRateOf(totals) : null
  if (total !== null) return { rate: total, period: 'since the nodes started' }
  return { rate: null, period: recentReads === null ? UNKNOWN : `no reads ${period}` }
}

/** Draws one line for each run of known values. */
function sparkline(series: Series): Markup {
  const values = series.slice(-SPARKLINE_SAMPLES)
  const highest = Math.max(1, ...values.map((value) => value ?? 0))
  const runs: (readonly [x: number, y: string])[][] = []
  for (const [at, value] of values.entries()) {
    if (value === null) continue
    if (values[at - 1] == null) runs.push([])
    runs.at(-1)?.push([at, (19 - (17 * value) / highest).toFixed(1)])
  }
  return html`<svg viewBox=${`0 0 ${Math.max(0, values.length - 1)} 20`} preserveAspectRatio="none">
    ${runs.map((run) => html`<polygon points=${`${run[0]?.[0]},20 ${run.join(' ')} ${run.at(-1)?.[0]},20`} /><polyline points=${run.join(' ')} />`)}
  </svg>`
}

const cacheUsage = ({ bytes, maxBytes, policy }: CacheTotals): Markup =>
  html`<li class=${policy !== undefined && maxBytes > 0 && bytes > maxBytes * NEARLY_FULL ? 'warn' : ''}>
    <a href=${linkTo('keys', { db: '0' })}>Cache</a>
    ${maxBytes > 0 && bar(bytes / maxBytes)}
    <span class="note"
      >${`${usageText(bytes, maxBytes)}${policy === undefined ? '' : ', never evicted'}`}</span
    >
  </li>`

const databaseUsage = ({
  database,
  bytes: used,
  bytesMax,
  policy,
}: CacheTotals['databases'][number]): Markup =>
  html`<li class=${policy === undefined && bytesMax > 0 && used > bytesMax * NEARLY_FULL ? 'warn' : ''}>
    <a href=${linkTo('keys', { db: String(database) })}>${`Database ${selectedNumber(database)}`}</a>
    ${bytesMax > 0 && bar(used / bytesMax)}
    <span class="note"
      >${`${humanBytes(used)}${bytesMax > 0 ? ` of ${humanBytes(bytesMax)}` : ''}, ${policy ?? 'never evicted'}`}</span
    >
  </li>`
