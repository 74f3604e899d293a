// The hot keys view: the busiest and largest keys. Nodes count them only on request.
import { useState } from 'preact/hooks'
import { type Accesses, type HotResponse, humanBytes, labelOf, pluralize } from '@quorate/inspection/browser'
import { fetchHot } from '../api.ts'
import { formatCount, percent } from '../format.ts'
import { type HotSummary, linkBelow, type HotRow, searchFor, summarizeHot } from '../hot.ts'
import { html, type Markup } from '../html.ts'
import { describeMissingReports } from '../nodes.ts'
import { linkTo } from '../route.ts'
import { bar, emptyState, errorBanner, literal, missingNote, Panel, type ViewProps } from './parts.ts'
import { useRequest } from './use-request.ts'

const SECONDS = 5

const keyLink = (key: string): string => linkTo('keys', searchFor(key))

export function Hot({ picture, query: { prefix = '' } }: ViewProps): Markup {
  const [round, setRound] = useState(0)
  const { data: last, error, isLoading } = useRequest(() => count(prefix), [round, prefix])
  // The last answer stays on display during a count, unless it is about other keys.
  const data = last?.prefix === prefix ? last : undefined
  const prefixLink = (name: string): string => linkBelow(name, prefix)
  const sizeOf = (amount: number): string => `${data?.unsampledBytes === 0 ? '' : '≥'}${humanBytes(amount)}`
  return html`<div class="caption">
      <p class="note" role="status">
        ${isLoading ? `Counting for ${SECONDS} seconds…` : data && describeCount(data)}
      </p>
      <button
        type="button"
        class="primary"
        aria-disabled=${isLoading}
        onClick=${() => isLoading || setRound(round + 1)}
      >
        Count again
      </button>
    </div>
    ${
      prefix !== '' &&
      html`<p class="note below">
        ${'Only keys below '}${keyLabel(prefix)}${' · '}<a href=${keyLink(prefix)}>Browse them</a>${' · '}<a
          href=${linkTo('hot')}
          >Count all keys</a
        >
      </p>`
    }
    ${errorBanner(error)}${missingNote(data ? describeMissingReports(picture, data.reports) : null)}
    <div class="rankings" aria-busy=${isLoading} hidden=${data?.shards === 0}>
      ${ranking('Busiest keys', data?.busiestKeys, perSecond, keyLink)}
      ${ranking('Busiest prefixes', data?.busiestPrefixes, perSecond, prefixLink)}
      ${ranking('Largest keys', data?.largestKeys, humanBytes, keyLink)}
      ${ranking('Largest prefixes', data?.largestPrefixes, sizeOf, prefixLink)}
      ${ranking('Most missed prefixes', data?.missedPrefixes, perSecond, prefixLink)}
    </div>`
}

async function count(
  prefix: string,
): Promise<HotSummary & { readonly prefix: string; readonly reports: readonly HotResponse[] }> {
  const reports = await fetchHot(SECONDS, prefix)
  return { ...summarizeHot(reports), prefix, reports }
}

const perSecond = (amount: number): string => `${formatCount(amount)}/s`

function describeCount({ nodes, shards, operationsPerSecond, seen, unsampledBytes }: HotSummary): string {
  if (shards === 0)
    return 'Nothing was counted, because only the leader of a shard counts its keys. "quorate hot" asks all nodes.'
  return (
    `${formatCount(operationsPerSecond)} operations per second in ${pluralize(shards, 'shard')} led by ${nodes.join(', ')}. ` +
    `Sizes come from ${percent(seen)} of the entries, and include the key and 64 bytes.` +
    (unsampledBytes === 0
      ? ''
      : ` The sample did not reach ${humanBytes(unsampledBytes)}, so any prefix may be larger.`)
  )
}

const describeAccesses = ({ reads, misses, writes }: Accesses): string =>
  `reads ${perSecond(reads)}, misses ${perSecond(misses)}, writes ${perSecond(writes)}`

function keyLabel(key: string): Markup {
  const { kind, name } = labelOf(key)
  return html`${kind !== '' && html`<span class="badge">${literal(kind)}</span>`}${literal(name)}`
}

function ranking(
  title: string,
  rows: readonly HotRow[] | undefined,
  textOf: (amount: number) => string,
  linkOf: (name: string) => string,
): Markup {
  const most = Math.max(...(rows ?? []).map(({ amount }) => amount ?? 0)) || 1
  const item = ({ name, amount, accesses }: HotRow): Markup =>
    html`<li key=${name}>
      <a href=${linkOf(name)}>${keyLabel(name)}</a>${
        amount === null
          ? html`<small class="note">too few samples</small>`
          : html`${bar(amount / most)}<span>${textOf(amount)}</span>`
      }${accesses && html`<small class="note accesses">${describeAccesses(accesses)}</small>`}
    </li>`
  return html`<${Panel} title=${title}>
    ${
      rows?.length === 0
        ? emptyState('None', 'The count found no keys.')
        : html`<ol class="ranking">
            ${rows?.map(item)}
          </ol>`
    }
  <//>`
}
