// The frame around every view: navigation, the verdict, and the switch of the demo load.
import { formatInteger } from '../format.ts'
import { html, type Markup } from '../html.ts'
import type { LoadOverview } from '../overview.ts'
import { linkTo, type ViewName, viewTitles } from '../route.ts'
import { Clients } from './clients.ts'
import { Cluster } from './cluster.ts'
import { EventsView } from './events.ts'
import { verdict } from './health.ts'
import { Hot } from './hot.ts'
import { Keys } from './keys.ts'
import { Overview } from './overview.ts'
import { errorBanner, icon, literal, onSingleClick, type ViewProps } from './parts.ts'

const views: Readonly<Record<ViewName, (props: ViewProps) => Markup | null>> = {
  overview: Overview,
  cluster: Cluster,
  keys: Keys,
  hot: Hot,
  clients: Clients,
  events: EventsView,
}

/** The demo load is shown as waiting after this long. Shorter waits are normal, because an operation is always in flight. */
const WAITING_SHOWN_MS = 1000

export interface FrameProps extends ViewProps {
  readonly view: ViewName
  readonly showsView: boolean
  /** Why the overview is outdated, or null if it is current. */
  readonly fault: string | null
  /** Why the last action was refused. */
  readonly refusal: string | null
}

export function Frame({ view, showsView, fault, refusal, ...props }: FrameProps): Markup {
  const { servedBy, demo, askAgainMs } = props.picture
  const link = (name: ViewName): Markup =>
    html`<a href=${linkTo(name)} aria-current=${name === view && 'page'}>${icon(name)}${viewTitles[name]}</a>`
  return html`<nav aria-label="Views">
      <p class="brand"><img src="page/icon.svg" alt="" />Quorate</p>
      ${(Object.keys(views) as ViewName[]).map(link)}
      <p class="source">
        <b>${literal(servedBy === undefined ? 'quorate dev' : `Served by ${servedBy}`)}</b>
        ${fault === null ? `Refreshes every ${Math.ceil(askAgainMs / 1000)} s` : 'Not connected'}
      </p>
    </nav>
    <main class=${`view-${view} ${fault === null ? '' : 'outdated'}`}>
      <header>
        <h1>${viewTitles[view]}</h1>
        ${fault === null && verdict(props.picture)}
        ${demo !== undefined && loadSwitch(demo.load, props.onAction)}
      </header>
      ${errorBanner(fault)}${errorBanner(refusal)} ${showsView && html`<${views[view]} ...${props} />`}
    </main>`
}

const loadSwitch = (
  { isOn, done, failed, waitingMs }: LoadOverview,
  onAction: ViewProps['onAction'],
): Markup =>
  html`<div class="load">
    <span class="note"
      >${isOn || done + failed > 0 ? `${formatInteger(done)} succeeded` : 'Switch it on, then kill a node'}</span
    >
    ${done + failed > 0 && html`<span class=${failed > 0 ? 'badge bad' : 'badge good'}>${`${failed} failed`}</span>`}
    ${waitingMs >= WAITING_SHOWN_MS && html`<span class="badge warn">${`waiting ${Math.floor(waitingMs / 1000)} s`}</span>`}
    <label
      ><input
        type="checkbox"
        role="switch"
        checked=${isOn}
        onClick=${onSingleClick(() => onAction(`load?on=${String(!isOn)}`))}
      />${'Demo load'}</label
    >
  </div>`
