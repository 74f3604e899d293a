// Visits one process of the application, in a browser tab of its own.
import assert from 'node:assert/strict'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import type { BrowserPage } from '../../browser/browser.ts'

export const TIMEOUT_MS = 60_000

export async function until(what: string, isMet: () => boolean | Promise<boolean>): Promise<void> {
  assert(await waitFor(async () => (await isMet()) || null, TIMEOUT_MS), `timed out waiting until ${what}`)
}

export class Visitor {
  readonly tab: BrowserPage
  readonly #url: string

  constructor(tab: BrowserPage, url: string) {
    this.tab = tab
    this.#url = url
  }

  /** Loads the page once, and returns its headline. */
  async headline(path: string): Promise<unknown> {
    await this.tab.navigate(this.#url + path)
    return this.tab.value('document.querySelector("h1")?.textContent')
  }

  async expectHeadline(path: string, expected: string): Promise<void> {
    const shown = await this.headline(path)
    assert.equal(shown, expected, `${path} shows "${String(shown)}" instead of "${expected}"`)
  }

  /** Submits the form of the open page, whose Server Action calls `revalidateTag`, and waits for the result. */
  async publish(headline: string): Promise<void> {
    await this.tab.type('input[name=headline]', headline)
    await this.tab.click('button')
    await this.tab.waitForText(new RegExp(headline))
  }

  /** Makes a request without the browser, and reads the whole answer. */
  async request(path: string, init: RequestInit = {}): Promise<Response> {
    const response = await fetch(this.#url + path, { ...init, signal: AbortSignal.timeout(TIMEOUT_MS) })
    await response.arrayBuffer()
    return response
  }

  async isCached(path: string): Promise<boolean> {
    return (await this.request(path)).headers.get('x-nextjs-cache') === 'HIT'
  }

  /** Makes the process render and store the page. */
  warm(path: string): Promise<void> {
    return until(`${path} is cached`, () => this.isCached(path))
  }
}
