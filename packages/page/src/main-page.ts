// The page: it asks its server for a picture of the cluster, shows it, and asks again, as long as somebody looks.
import { render } from 'preact'
import { type Moment, remember } from './curves.ts'
import { askedSince, mergeEvents } from './events.ts'
import { html, type Markup } from './html.ts'
import type { LoggedEvent } from './reports.ts'
import { askEvents, askPicture, type Answer, keepToken, order } from './server.ts'
import { Charts, Load } from './views/charts.ts'
import { Events } from './views/events.ts'
import { Hot } from './views/hot.ts'
import { Keys } from './views/keys.ts'
import { Nodes } from './views/nodes.ts'
import { SignIn } from './views/sign-in.ts'
import { Well } from './views/well.ts'

/** After an answer without a picture. */
const RETRY_MS = 2000

/** How often the page asks what happened. */
const EVENTS_MS = 5000

let moments: readonly Moment[] = []
let answer: Answer | null = null
/** Null until the server was asked for them. */
let events: readonly LoggedEvent[] | null = null
let eventsAskedAt = 0
/** Why the last order was refused. */
let refusal: string | null = null
let timer: number | undefined

async function look(): Promise<void> {
  clearTimeout(timer)
  // A page that nobody sees asks for nothing.
  if (document.hidden) return
  // One question at a time: a viewer takes one connection at most.
  await lookAtPicture()
  draw()
  if (answer?.kind === 'picture' && Date.now() - eventsAskedAt > EVENTS_MS) {
    await lookAtEvents()
    draw()
  }
  clearTimeout(timer)
  // Without a token there is nothing to ask again.
  if (answer?.kind !== 'token')
    timer = setTimeout(look, answer?.kind === 'picture' ? answer.picture.askAgainMs : RETRY_MS)
}

async function lookAtPicture(): Promise<void> {
  answer = await askPicture()
  if (answer.kind === 'picture')
    moments = remember(moments, { at: Date.now() / 1000, picture: answer.picture })
}

async function lookAtEvents(): Promise<void> {
  eventsAskedAt = Date.now()
  // The next picture tells of a server that does not answer.
  const reports = await askEvents(askedSince(events ?? [])).catch(() => [])
  events = mergeEvents(events ?? [], reports)
}

function draw(): void {
  const root = document.querySelector('main')
  if (root !== null) render(html`<${Page} />`, root)
}

function Page(): Markup {
  if (answer?.kind === 'token') return html`<${SignIn} isWrong=${answer.isWrong} onToken=${signIn} />`
  const picture = moments.at(-1)?.picture
  return html`
    ${answer?.kind === 'fault' && html`<p class="wrong banner" role="alert">${answer.reason}</p>`}
    ${refusal !== null && html`<p class="wrong banner" role="alert">${refusal}</p>`}
    ${picture !== undefined && html`<${Well} picture=${picture} /><${Nodes} picture=${picture} onOrder=${give} />`}
    ${
      // The first frame has only the verdict and the nodes. The other views follow with the events, a moment later.
      picture !== undefined &&
      events !== null &&
      html`<${Load} moments=${moments} onOrder=${give} />
        <${Charts} moments=${moments} />
        <${Events} events=${events} />
        <${Hot} />
        ${picture.showsKeys && html`<${Keys} />`}`
    }
  `
}

function signIn(token: string): void {
  keepToken(token)
  void look()
}

function give(path: string): void {
  void order(path).then((reason) => {
    refusal = reason
    return look()
  })
}

document.addEventListener('visibilitychange', () => void look())
void look()
