// The hot keys view: the busiest and largest keys. Nodes measure them only on request.
import { useState } from 'preact/hooks'
import { summarizeHot, type HotSummary, type Row } from '../hot.ts'
import { html, type Markup } from '../html.ts'
import { fetchHot } from '../api.ts'
import { bytes, pluralize, formatCount } from '../format.ts'

const SECONDS = 5

export function Hot(): Markup {
  const [isCounting, setIsCounting] = useState(false)
  const [seen, setSeen] = useState<HotSummary | null>(null)
  const [fault, setFault] = useState<string | null>(null)
  const count = async (): Promise<void> => {
    setIsCounting(true)
    setFault(null)
    try {
      setSeen(summarizeHot(await fetchHot(SECONDS)))
    } catch (error) {
      setFault(error instanceof Error ? error.message : String(error))
    }
    setIsCounting(false)
  }
  return html`<section aria-labelledby="hot">
    <h2 id="hot">Hot and large keys</h2>
    <p>
      <button type="button" disabled=${isCounting} onClick=${() => void count()}>
        ${isCounting ? 'counting…' : `count for ${SECONDS} seconds`}
      </button>
    </p>
    ${fault !== null && html`<p class="wrong" role="alert">${fault}</p>`}
    ${seen !== null && html`<${Counted} seen=${seen} />`}
  </section>`
}

const perSecond = (amount: number): string => `${formatCount(amount)}/s`

function Counted({ seen }: { readonly seen: HotSummary }): Markup {
  const { nodes, shards } = seen
  if (shards === 0)
    return html`<p role="status">
      Nothing was counted: only the leader of a shard counts its keys, and no leader was asked. The table
      above shows which nodes lead. The command <code>quorate hot</code> asks all nodes.
    </p>`
  const where = `${pluralize(shards, 'shard')} that ${nodes.join(', ')} ${nodes.length === 1 ? 'leads' : 'lead'}`
  const rate = `${formatCount(seen.operationsPerSecond)} operations per second over ${seen.seconds.toFixed(0)} seconds`
  return html`<p role="status">
      ${`${rate}, in the ${where}. ${Math.floor(seen.seen * 100)} % of their entries were measured; the size of an entry is its key and value plus 64 bytes.`}
    </p>
    <div class="lists">
      <${List} title="busiest keys" rows=${seen.busiestKeys} textOf=${perSecond} />
      <${List} title="busiest prefixes" rows=${seen.busiestPrefixes} textOf=${perSecond} />
      <${List} title="largest keys" rows=${seen.largestKeys} textOf=${bytes} />
      <${List} title="largest prefixes" rows=${seen.largestPrefixes} textOf=${bytes} />
    </div>`
}

interface ListProps {
  readonly title: string
  readonly rows: readonly Row[]
  readonly textOf: (amount: number) => string
}

const List = ({ title, rows, textOf }: ListProps): Markup =>
  html`<table>
    <caption>
      ${title}
    </caption>
    <tbody>
      ${rows.map(
        ({ name, amount }) =>
          html`<tr key=${name}>
            <th scope="row">${name}</th>
            <td>${textOf(amount)}</td>
          </tr>`,
      )}
      ${
        rows.length === 0 &&
        html`<tr>
          <td>none</td>
        </tr>`
      }
    </tbody>
  </table>`
