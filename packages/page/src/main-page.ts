// The page's entry point. It polls the server for the cluster overview while the tab is visible.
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

/** After an answer without an overview. */
const RETRY_MS = 2000

/** How often the page asks what happened. */
const EVENTS_MS = 5000

let moments: readonly Sample[] = []
let answer: Answer | null = null
/** Null until the server has answered for the first time. */
let events: readonly LoggedEvent[] | null = null
/** Infinity while the request is open, so that only one is open at a time. */
let eventsAnsweredAt = 0
/** The first frame has only the overview, so that it comes soon. */
let showsDetails = false
/** Why the last order was refused. */
let refusal: string | null = null
let timer: number | undefined

async function poll(): Promise<void> {
  clearTimeout(timer)
  // A page that nobody sees requests nothing.
  if (document.hidden) return
  await refreshOverview()
  draw()
  if (answer?.kind === 'picture') {
    if (!showsDetails) requestAnimationFrame(() => setTimeout(showDetails))
    // Overviews do not wait for events: the events of a node that hangs take seconds.
    if (Date.now() - eventsAnsweredAt > EVENTS_MS) void refreshEvents()
  }
  clearTimeout(timer)
  // Without a token there is nothing to retry.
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
  // Ignore a failure here, because the next overview request reports an unreachable server.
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
  // In `quorate dev` the table has buttons. Findings above the table would move them away under the pointer.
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
