// The hot keys view: the busiest and largest keys. Nodes count them only on request.
import { useState } from 'preact/hooks'
import { fetchHot } from '../api.ts'
import { bytes, formatCount, percent, pluralize } from '../format.ts'
import { type HotSummary, type Row, searchFor, summarizeHot } from '../hot.ts'
import { html, type Markup } from '../html.ts'
import { labelOf } from '../key-label.ts'
import { linkTo } from '../route.ts'
import { bar, emptyState, errorBanner, literal, Panel, type ViewProps } from './parts.ts'
import { useRequest } from './use-request.ts'

const SECONDS = 5

export function Hot({ picture }: ViewProps): Markup {
  const isStandalone = picture.isStandalone === true
  const [round, setRound] = useState(0)
  const { data, error, isLoading } = useRequest(() => fetchHot(SECONDS).then(summarizeHot), [round])
  return html`<div class="caption">
      <p class="note" role="status">
        ${isLoading ? `Counting for ${SECONDS} seconds…` : data && describeCount(data)}
      </p>
      <button type="button" class="primary" disabled=${isLoading} onClick=${() => setRound(round + 1)}>
        Count again
      </button>
    </div>
    ${errorBanner(error)}
    <div class="rankings" aria-busy=${isLoading}>
      ${ranking('Busiest keys', data?.busiestKeys, perSecond, isStandalone)}
      ${ranking('Busiest prefixes', data?.busiestPrefixes, perSecond, isStandalone)}
      ${ranking('Largest keys', data?.largestKeys, bytes, isStandalone)}
      ${ranking('Largest prefixes', data?.largestPrefixes, bytes, isStandalone)}
    </div>`
}

const perSecond = (amount: number): string => `${formatCount(amount)}/s`

function describeCount({ nodes, shards, operationsPerSecond, seen }: HotSummary): string {
  if (shards === 0)
    return 'Nothing was counted, because only the leader of a shard counts its keys. "quorate hot" asks all nodes.'
  return (
    `${formatCount(operationsPerSecond)} operations per second in ${pluralize(shards, 'shard')} led by ${nodes.join(', ')}. ` +
    `Sizes come from ${percent(seen)} of the entries, and include the key and 64 bytes.`
  )
}

function keyLabel(key: string, isStandalone: boolean): Markup {
  const { kind, name } = labelOf(key, isStandalone)
  return html`${kind !== '' && html`<span class="badge">${literal(kind)}</span>`}${literal(name)}`
}

function ranking(
  title: string,
  rows: readonly Row[] | undefined,
  textOf: (amount: number) => string,
  isStandalone: boolean,
): Markup {
  const item = ({ name, amount }: Row): Markup =>
    html`<li key=${name}>
      <a href=${linkTo('keys', searchFor(name))}>${keyLabel(name, isStandalone)}</a
      >${bar(amount / (rows?.[0]?.amount ?? amount))}<span>${textOf(amount)}</span>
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
