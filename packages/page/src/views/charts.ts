// The charts of each node's load, and the demo load panel.
import { linesOf, loadLines, type Sample } from '../time-series.ts'
import { html, type Markup } from '../html.ts'
import type { NodeOverview } from '../overview.ts'
import { bytes, milliseconds, percent, formatCount } from '../format.ts'
import { Chart } from './chart.ts'

interface Metric {
  readonly title: string
  readonly valueOf: (node: NodeOverview) => number | null
  readonly textOf: (value: number | null) => string
}

const metrics: readonly Metric[] = [
  { title: 'reads per second', valueOf: ({ readsPerSecond }) => readsPerSecond, textOf: formatCount },
  { title: 'writes per second', valueOf: ({ writesPerSecond }) => writesPerSecond, textOf: formatCount },
  { title: 'request latency', valueOf: ({ requestMs }) => requestMs, textOf: milliseconds },
  { title: 'event loop utilization', valueOf: ({ busy }) => busy, textOf: percent },
  { title: 'disk write latency', valueOf: ({ diskMs }) => diskMs, textOf: milliseconds },
  { title: 'memory', valueOf: ({ memoryBytes }) => memoryBytes, textOf: bytes },
]

export function Charts({ moments }: { readonly moments: readonly Sample[] }): Markup {
  const times = moments.map(({ at }) => at)
  return html`<section aria-label="the last five minutes" class="charts">
    ${metrics.map(
      ({ title, valueOf, textOf }) =>
        html`<${Chart}
          key=${title}
          title=${title}
          times=${times}
          lines=${linesOf(moments, valueOf)}
          textOf=${textOf}
        />`,
    )}
  </section>`
}

/**
 * The demo load's waiting time is shown only if it is at least this long. Short waits are normal, because an operation is always in flight.
 */
const WAITING_SHOWN_MS = 1000

export interface LoadProps {
  readonly moments: readonly Sample[]
  readonly onOrder: (path: string) => void
}

/** The demo load panel, which lets users kill a node and see that no operation fails. */
export function Load({ moments, onOrder }: LoadProps): Markup | null {
  const load = moments.at(-1)?.picture.demo?.load
  if (load === undefined) return null
  const { isOn, done, failed, waitingMs } = load
  const times = moments.map(({ at }) => at)
  return html`<section aria-labelledby="load">
    <h2 id="load">Demo load</h2>
    <p class="note">
      Switch the load on, then kill one node, even the one that leads the shards. Operations wait for a
      moment, and none fails. They fail only when a shard loses most of its copies.
    </p>
    <p class="search">
      <label>
        <input
          type="checkbox"
          role="switch"
          checked=${isOn}
          onClick=${() => onOrder(`load?on=${String(!isOn)}`)}
        />
        write and read a few keys continuously
      </label>
      <output>
        ${formatCount(done)} succeeded, <b class=${failed > 0 ? 'wrong' : 'right'}>${failed} failed</b>
        ${waitingMs >= WAITING_SHOWN_MS && `; one has been waiting for ${Math.floor(waitingMs / 1000)} s`}
      </output>
    </p>
    <${Chart}
      title="operations per second"
      times=${times}
      lines=${loadLines(moments)}
      textOf=${formatCount}
    />
  </section>`
}
