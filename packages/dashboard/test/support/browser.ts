// Renders the page's components into happy-dom, and plays the page's server.
import { h, render } from 'preact'
import { act } from 'preact/test-utils'
import { expect, onTestFinished, vi } from 'vitest'
import { parseRoute } from '../../src/route.ts'
import { Frame, type FrameProps } from '../../src/views/frame.ts'
import type { Scene } from './scenes.ts'

/** Adds what happy-dom lacks. Its canvas draws nothing, but uPlot and the charts' own drawing code run. */
function stubBrowser(): void {
  const drawsNothing = (): object => new Proxy({}, { get: () => () => undefined })
  vi.stubGlobal('isSecureContext', true)
  vi.stubGlobal('Path2D', function Path2D() {
    return drawsNothing()
  })
  vi.spyOn(HTMLCanvasElement.prototype, 'getContext').mockImplementation(drawsNothing as () => null)
  onTestFinished(() => {
    render(null, document.body)
    vi.unstubAllGlobals()
    vi.restoreAllMocks()
  })
}

/** Answers the page's requests by their path, and returns the list of requests. A `Response` is sent as it is, and anything else as JSON. */
export function serve(answers: Readonly<Record<string, unknown>>): string[] {
  stubBrowser()
  const requests: string[] = []
  vi.stubGlobal('fetch', async (url: string) => {
    requests.push(url)
    const answer = answers[url.replace(/^page\/|\?.*/g, '')]
    if (answer === undefined) return new Response(`the test serves no ${url}`, { status: 404 })
    return answer instanceof Response ? answer.clone() : new Response(JSON.stringify(answer))
  })
  return requests
}

/** Shows the address in the page's frame, and resolves when its data has arrived and its charts are drawn. */
export async function show(address: string, scene: Scene, more: Partial<FrameProps> = {}): Promise<string[]> {
  const { picture, events, answers } = scene
  const requests = serve(answers)
  const eventReports = [{ node: 'n1', events: events.toReversed() }]
  const fixed = { showsView: true, fault: null, refusal: null, onAction: () => undefined }
  const props: FrameProps = {
    ...parseRoute(address),
    picture,
    now: Date.now(),
    eventReports,
    ...fixed,
    ...more,
  }
  await act(() => render(h(Frame as () => null, props), document.body))
  await until(() => {
    expect(document.querySelector('main > header + *')).not.toBeNull()
    expect(document.querySelector('[aria-busy=true], .plot:empty')).toBeNull()
  })
  return requests
}

export const until = (check: () => void): Promise<void> => vi.waitFor(check, { interval: 1, timeout: 30_000 })

/** Returns the text of each matching element, with one space between its pieces and ` | ` between the cells of a row. */
export const texts = (selector: string): string[] => [...document.querySelectorAll(selector)].map(textOf)

function textOf(node: Node): string {
  if (node.nodeName === 'TR') return [...(node as Element).children].map(textOf).join(' | ')
  const text =
    node.nodeType === Node.TEXT_NODE ? node.textContent : [...node.childNodes].map(textOf).join(' ')
  return (text ?? '').replaceAll(/\s+/g, ' ').trim()
}

export function element(selector: string): HTMLElement {
  const found = document.querySelector<HTMLElement>(selector)
  if (found === null) throw new Error(`the page has no ${selector}`)
  return found
}

/** What JavaScript prints for a missing or mistyped value. */
const MISPRINT = /\b(?:undefined|null|NaN|Infinity|Invalid Date)\b|\[object |=>/

/** Returns the traces of wrong props: misprints in text or attributes, absolute paths, headings without text, and invalid elements. */
export function flaws(): string[] {
  return [...document.body.querySelectorAll('*')].flatMap((one) => {
    const own = [...one.childNodes].filter(({ nodeType }) => nodeType === Node.TEXT_NODE).map(textOf)
    const attributes = [...one.attributes].map(({ name, value }) => `${name}=${value}`)
    const misprints = [one.localName, ...own, ...attributes].filter((text) => MISPRINT.test(text))
    const isNameless =
      one.matches('h1, h2, h3, th, dt, button, a') && textOf(one) === '' && !one.hasAttribute('aria-label')
    // A proxy may serve the page under a path of its own.
    const absolute = attributes.filter((text) => /^(?:src|href|action)=\//.test(text))
    return [...misprints, ...absolute, ...(isNameless ? ['no text'] : [])].map(
      (flaw) => `<${one.localName}>: ${flaw}`,
    )
  })
}
