// The page's entry point. Polls the server for a cluster overview and renders it, for as long as the page is visible.
//
// Each view has its own address, such as `/#/keys?match=user:`. The overview shows the findings of `quorate doctor`, the keys, size, hit
// rate and evictions, operations per second, and latency inside the nodes. The cluster view shows nodes by zone or machine, each shard's
// copies, leader, lag and slots, and each node's load. A copy is "catching up" if it is a learner, or more than 100 log entries behind.
// Hot keys are counted for five seconds when their view opens. The events are those of level `info` or higher. Charts mark nodes
// that go down or come up, elections other than transfers, and the beginning of moves, which are shaded while they last.
import { render } from 'preact'
import type { EventsReport } from '@quorate/inspection/browser'
import { html, type Markup } from './html.ts'
import { fetchEvents, fetchOverview, type OverviewResponse, saveToken, postAction } from './api.ts'
import { describeFetchError, severityOf } from './format.ts'
import type { ClusterOverview } from './overview.ts'
import { parseRoute, viewTitles } from './route.ts'
import { Frame, type FrameProps } from './views/frame.ts'
import { errorBanner } from './views/parts.ts'
import { SignIn } from './views/sign-in.ts'

/** Delay before retrying a failed overview request. */
const RETRY_MS = 2000

/** Interval between polls for new events. */
const EVENTS_MS = 5000

/** The last overview, which stays on display while the server does not answer. `at` is Unix time in seconds. */
let last: { readonly at: number; readonly picture: ClusterOverview } | undefined
let answer: OverviewResponse | null = null
let route = parseRoute(location.hash)
let eventReports: readonly EventsReport[] | null = null
/** When the last events request completed. Infinity while a request is in flight, which prevents overlapping requests. */
let eventsAnsweredAt = 0
/** False for the first paint, which shows only the verdict so that it appears quickly. */
let showsView = false
/** The reason why the last action was refused. */
let refusal: string | null = null
/** The actions that are running. Only a repetition is ignored, because one action may wait for another, such as the start of a node. */
const runningActions = new Set<string>()
let timer: number | undefined

async function poll(): Promise<void> {
  clearTimeout(timer)
  // Stop polling while the tab is hidden.
  if (document.hidden) return
  await refreshOverview()
  draw()
  if (answer?.kind === 'picture') {
    if (!showsView) requestAnimationFrame(() => setTimeout(showView))
    // Do not await the events, because fetching them from a hung node takes seconds and would delay the overview.
    if (['overview', 'events'].includes(route.view) && Date.now() - eventsAnsweredAt > EVENTS_MS)
      void refreshEvents()
  }
  clearTimeout(timer)
  // If the server requires a token, stop polling until the user signs in.
  if (answer?.kind !== 'token')
    timer = setTimeout(poll, answer?.kind === 'picture' ? answer.picture.askAgainMs : RETRY_MS)
}

async function refreshOverview(): Promise<void> {
  answer = await fetchOverview()
  if (answer.kind === 'picture') last = { at: Date.now() / 1000, picture: answer.picture }
}

async function refreshEvents(): Promise<void> {
  eventsAnsweredAt = Infinity
  // Errors can be ignored, because the next overview request reports an unresponsive server.
  eventReports = await fetchEvents().catch(() => null)
  eventsAnsweredAt = Date.now()
  draw()
}

function showView(): void {
  showsView = true
  draw()
}

function draw(): void {
  document.title = `${titlePrefix()}${viewTitles[route.view]} · Quorate`
  render(page(), document.body)
}

function titlePrefix(): string {
  if (answer?.kind === 'fault') return 'Not connected · '
  return answer?.kind === 'picture'
    ? { good: '', warn: '⚠ Degraded · ', bad: '⚠ Unavailable · ' }[severityOf(answer.picture)]
    : ''
}

function page(): Markup {
  if (answer?.kind === 'token') return html`<${SignIn} isWrong=${answer.isWrong} onToken=${signIn} />`
  const fault = answer?.kind === 'fault' ? describeFetchError(answer.reason, last) : null
  if (last === undefined) return html`<main>${errorBanner(fault)}</main>`
  const props: FrameProps = {
    ...route,
    picture: last.picture,
    now: Date.now(),
    eventReports,
    showsView,
    fault,
    refusal,
    onAction: (path) => void runAction(path),
  }
  return html`<${Frame} ...${props} />`
}

function navigate(): void {
  const { view } = route
  route = parseRoute(location.hash)
  refusal = null
  draw()
  if (route.view !== view) scrollTo(0, 0)
}

function signIn(token: string): void {
  saveToken(token)
  void poll()
}

async function runAction(path: string): Promise<void> {
  if (runningActions.has(path)) return draw()
  runningActions.add(path)
  refusal = null
  refusal = (await postAction(path)) ?? refusal
  runningActions.delete(path)
  await poll()
}

addEventListener('hashchange', navigate)
document.addEventListener('visibilitychange', () => void poll())
void poll()
