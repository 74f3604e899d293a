// The six numbers at the top of the overview, and the limits of the Redis databases 16 to 31.
import { type CacheTotals, humanBytes, selectedNumber, totalSize } from '@quorate/inspection/browser'
import { formatCount, formatInteger, milliseconds, percent } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type { ClusterOverview } from '../overview.ts'
import { linkTo } from '../route.ts'
import { hitRateOf, rateOf, recentReads, type OverviewSample } from '../time-series.ts'
import { bar, type ViewProps } from './parts.ts'

const SPARKLINE_SAMPLES = 60
/** A database that is this full is shown as a warning, because it refuses writes at its limit instead of evicting. */
const NEARLY_FULL = 0.8

type Measure = (picture: ClusterOverview) => number | null | undefined

export function Tiles({ picture, samples }: ViewProps): Markup {
  const { totals, activity } = picture
  const trend = (measure: Measure): Markup => sparkline(samples, measure)
  const rate = (kind: 'writes' | 'evictions'): string => formatCount(rateOf(kind)(picture))
  const operations = rateOf('reads', 'writes', 'nearHits')
  const recent = hitRateOf(recentReads(samples))
  const hitRate = recent ?? (totals && hitRateOf(totals))
  const size = totals && totalSize(totals)
  const period = recent === null ? 'since the nodes started' : 'in the last minute'
  return html`<dl class="tiles">
      ${tile(
        'Keys',
        formatInteger(totals?.keys ?? null),
        'internal keys included',
        trend((one) => one.totals?.keys),
      )}
      ${
        size === null || size.maxBytes === 0
          ? tile(
              'Size',
              humanBytes(size?.bytes ?? null),
              totals === null ? '' : 'no limit',
              trend((one) => one.totals && totalSize(one.totals).bytes),
            )
          : tile(
              'Size',
              humanBytes(size.bytes),
              `${percent(size.bytes / size.maxBytes)} of ${humanBytes(size.maxBytes)}`,
              bar(size.bytes / size.maxBytes),
            )
      }
      ${tile(
        'Hit rate',
        percent(hitRate),
        hitRate === null ? 'no reads yet' : period,
        trend((one) => one.activity && hitRateOf(one.activity)),
      )}
      ${tile('Operations/s', formatCount(operations(picture)), `${rate('writes')} writes/s`, trend(operations))}
      ${tile(
        'Latency, p99',
        milliseconds(activity?.p99Ms ?? null),
        `median ${milliseconds(activity?.p50Ms ?? null)}`,
        trend((one) => one.activity?.p99Ms),
      )}
      ${tile('Evictions', formatInteger(totals?.evictions ?? null), `${rate('evictions')} per second`, trend(rateOf('evictions')))}
    </dl>
    ${
      totals !== null &&
      totals.databases.length > 0 &&
      html`<ul class="panel databases">
        ${totals.databases.map((one) => databaseUsage(one, picture.isStandalone === true))}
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

function sparkline(samples: readonly OverviewSample[], measure: Measure): Markup {
  const values = samples.slice(-SPARKLINE_SAMPLES).flatMap(({ picture }) => measure(picture) ?? [])
  const highest = Math.max(1, ...values)
  const points = values.map((value, at) => `${at},${(19 - (17 * value) / highest).toFixed(1)}`).join(' ')
  const width = Math.max(0, values.length - 1)
  return html`<svg viewBox=${`0 0 ${width} 20`} preserveAspectRatio="none">
    <polygon points=${`0,20 ${points} ${width},20`} />
    <polyline points=${points} />
  </svg>`
}

const databaseUsage = (
  { database, bytes: used, bytesMax, policy }: CacheTotals['databases'][number],
  isStandalone: boolean,
): Markup =>
  html`<li class=${policy === undefined && bytesMax > 0 && used > bytesMax * NEARLY_FULL ? 'warn' : ''}>
    <a href=${linkTo('keys', { db: String(database) })}
      >${`Database ${selectedNumber(database, isStandalone)}`}</a
    >
    ${bytesMax > 0 && bar(used / bytesMax)}
    <span class="note"
      >${`${humanBytes(used)}${bytesMax > 0 ? ` of ${humanBytes(bytesMax)}` : ''}, ${policy ?? 'never evicted'}`}</span
    >
  </li>`
