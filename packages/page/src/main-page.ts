// The page's entry point. Polls the server for a cluster overview and renders it, for as long as the page is visible.
import { render } from 'preact'
import { type Sample, appendSample } from './time-series.ts'
import { nextQuerySince, mergeEvents } from './events.ts'
import { html, type Markup } from './html.ts'
import type { ClusterOverview } from './overview.ts'
import type { LoggedEvent } from './reports.ts'
import { fetchEvents, fetchOverview, type Answer, saveToken, postAction } from './api.ts'
import { Charts, Load } from './views/charts.ts'
import { Events } from './views/events.ts'
import { Hot } from './views/hot.ts'
import { Keys } from './views/keys.ts'
import { Nodes } from './views/nodes.ts'
import { SignIn } from './views/sign-in.ts'
import { Findings, Verdict } from './views/health.ts'
import { describeFetchError } from './format.ts'

/** Delay before retrying a failed overview request. */
const RETRY_MS = 2000

/** Interval between polls for new events. */
const EVENTS_MS = 5000

let moments: readonly Sample[] = []
let answer: Answer | null = null
/** Null until the server has answered for the first time. */
let events: readonly LoggedEvent[] | null = null
/** When the last events request completed. Infinity while a request is in flight, which prevents overlapping requests. */
let eventsAnsweredAt = 0
/** False for the first paint, which shows only the overview so that it appears quickly. */
let showsDetails = false
/** The reason why the last action was refused. */
let refusal: string | null = null
let timer: number | undefined

async function poll(): Promise<void> {
  clearTimeout(timer)
  // Stop polling while the tab is hidden.
  if (document.hidden) return
  await refreshOverview()
  draw()
  if (answer?.kind === 'picture') {
    if (!showsDetails) requestAnimationFrame(() => setTimeout(showDetails))
    // Do not await the events, because fetching them from a hung node takes seconds and would delay the overview.
    if (Date.now() - eventsAnsweredAt > EVENTS_MS) void refreshEvents()
  }
  clearTimeout(timer)
  // If the server requires a token, stop polling until the user signs in.
  if (answer?.kind !== 'token')
    timer = setTimeout(poll, answer?.kind === 'picture' ? answer.picture.askAgainMs : RETRY_MS)
}

async function refreshOverview(): Promise<void> {
  answer = await fetchOverview()
  if (answer.kind === 'picture')
    moments = appendSample(moments, { at: Date.now() / 1000, picture: answer.picture })
}

async function refreshEvents(): Promise<void> {
  eventsAnsweredAt = Infinity
  // Errors can be ignored, because the next overview request reports an unresponsive server.
  const reports = await fetchEvents(nextQuerySince(events ?? [])).catch(() => [])
  events = mergeEvents(events ?? [], reports)
  eventsAnsweredAt = Date.now()
  draw()
}

function showDetails(): void {
  showsDetails = true
  draw()
}

function draw(): void {
  const root = document.querySelector('main')
  if (root !== null) render(html`<${Page} />`, root)
}

function Page(): Markup {
  if (answer?.kind === 'token') return html`<${SignIn} isWrong=${answer.isWrong} onToken=${signIn} />`
  const last = moments.at(-1)
  const fault = answer?.kind === 'fault' ? answer.reason : null
  return html`
    ${fault !== null && html`<p class="wrong banner" role="alert">${describeFetchError(fault, last)}</p>`}
    ${refusal !== null && html`<p class="wrong banner" role="alert">${refusal}</p>`}
    ${
      last !== undefined &&
      html`<div class=${fault === null ? '' : 'outdated'}>
        <${Overview} picture=${last.picture} />
        ${showsDetails && html`<${Details} picture=${last.picture} />`}
      </div>`
    }
  `
}

function Overview({ picture }: { readonly picture: ClusterOverview }): Markup {
  const { servedBy, demo } = picture
  const findings = html`<${Findings} picture=${picture} />`
  const nodes = html`<${Nodes} picture=${picture} onOrder=${runAction} />`
  // In `quorate dev`, the node table has buttons, so it is placed above the health findings. Otherwise a new finding would move a button
  // just as the user clicks it.
  return html`
    ${servedBy !== undefined && html`<p class="note">The cluster as ${servedBy} sees it. Events and hot keys cover ${servedBy} only.</p>`}
    <${Verdict} picture=${picture} />
    ${demo === undefined ? [findings, nodes] : [nodes, findings]}
  `
}

const Details = ({ picture }: { readonly picture: ClusterOverview }): Markup => html`
  <${Load} moments=${moments} onOrder=${runAction} />
  <${Charts} moments=${moments} />
  ${events !== null && html`<${Events} events=${events} />`}
  <${Hot} />
  ${picture.showsKeys && html`<${Keys} />`}
`

function signIn(token: string): void {
  saveToken(token)
  void poll()
}

function runAction(path: string): void {
  void postAction(path).then((reason) => {
    refusal = reason
    return poll()
  })
}

document.addEventListener('visibilitychange', () => void poll())
void poll()
