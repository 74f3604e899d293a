// The nodes view: a table of the load on each node, with one column per node.
import { useState } from 'preact/hooks'
import { chooseColumns, COLUMNS_MAX } from '../columns.ts'
import { html, type Markup } from '../html.ts'
import type { NodeOverview, ClusterOverview, ProcessOverview } from '../overview.ts'
import { bytes, pluralize, milliseconds, percent, formatCount } from '../format.ts'

const FULL = 'full'
const rows: readonly (readonly [string, (node: NodeOverview) => string])[] = [
  ['reads/s', ({ readsPerSecond }) => formatCount(readsPerSecond)],
  ['writes/s', ({ writesPerSecond }) => formatCount(writesPerSecond)],
  ['request latency', ({ requestMs }) => milliseconds(requestMs)],
  ['event loop busy', ({ busy }) => percent(busy)],
  ['disk write latency', ({ diskMs, isDiskFull }) => (isDiskFull ? FULL : milliseconds(diskMs))],
  ['memory', ({ memoryBytes }) => bytes(memoryBytes)],
  ['shards it leads', ({ leads }) => String(leads)],
]

export interface NodesProps {
  readonly picture: ClusterOverview
  readonly onOrder: (path: string) => void
}

export function Nodes({ picture, onOrder }: NodesProps): Markup {
  const [name, setName] = useState('')
  const [isAll, setIsAll] = useState(false)
  const { nodes, shards, demo } = picture
  const { shown, more } = chooseColumns(nodes, name, isAll)
  const search = html`<p class="search">
    <label>node <input type="search" value=${name} onInput=${takeText(setName)} /></label>
    <button type="button" aria-pressed=${isAll} onClick=${() => setIsAll(!isAll)}>
      ${isAll ? `only ${COLUMNS_MAX}` : `show ${more} more`}
    </button>
  </p>`
  return html`<section aria-labelledby="nodes">
    <h2 id="nodes">${pluralize(nodes.length, 'node')}</h2>
    ${nodes.length > COLUMNS_MAX && search}
    <div class="scroll" tabindex="0" role="region" aria-labelledby="nodes">
      <table>
        <thead>
          <tr>
            <td></td>
            ${shown.map((node) => html`<th key=${node.name} scope="col">${node.name}</th>`)}
          </tr>
        </thead>
        <tbody>
          <tr>
            <th scope="row">state</th>
            ${shown.map(({ name: id, state }) => html`<td key=${id} class=${state === 'serving' ? 'right' : 'wrong'}>${state}</td>`)}
          </tr>
          ${rows.map(
            ([title, textOf]) =>
              html`<tr key=${title}>
                <th scope="row">${title}</th>
                ${shown.map((node) => {
                  const text = textOf(node)
                  return html`<td key=${node.name} class=${text === FULL ? 'wrong' : ''}>${text}</td>`
                })}
              </tr>`,
          )}
          ${
            demo !== undefined &&
            html`<tr>
              <td></td>
              ${shown.map(({ name: id }) => {
                const process = demo.processes.find((one) => one.name === id)
                return html`<td key=${id}><${ActionButton} process=${process} onOrder=${onOrder} /></td>`
              })}
            </tr>`
          }
        </tbody>
      </table>
    </div>
    ${shards > 0 && nodes.length > 1 && html`<p class="note">${aboutShards(shards)}</p>`}
  </section>`
}

/** Explains the zeros in the table, which new users mistake for a fault (decision 29). */
const aboutShards = (shards: number): string =>
  `The keys are spread over ${pluralize(shards, 'shard')}. The node that leads a shard answers its reads and writes, and other nodes ` +
  'keep copies. By default the leaders gather on one node until that node gets busy, as this takes less CPU.'

interface ActionButtonProps {
  readonly process: ProcessOverview | undefined
  readonly onOrder: (path: string) => void
}

function ActionButton({ process, onOrder }: ActionButtonProps): Markup | string {
  if (process === undefined || process.order === null) return 'started by hand'
  const { name, order } = process
  const text = order === 'kill' ? 'kill -9' : 'start'
  const runAction = (): void => onOrder(`${order}?node=${encodeURIComponent(name)}`)
  return html`<button type="button" class=${order} aria-label=${`${text} ${name}`} onClick=${runAction}>
    ${text}
  </button>`
}

const takeText =
  (take: (text: string) => void) =>
  ({ currentTarget }: { readonly currentTarget: HTMLInputElement }): void =>
    take(currentTarget.value)
