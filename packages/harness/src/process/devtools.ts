// Inspects pages in Chromium and takes screenshots, using the DevTools protocol.
import { once } from 'node:events'
import { existsSync, readFileSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { WebSocket } from 'ws'
import { waitFor } from '../lab/wait-for.ts'
import { killBrowser, startBrowser } from './browser.ts'

const TIMEOUT_MS = 30_000

export interface Screen {
  readonly width: number
  readonly height: number
  readonly colors: 'light' | 'dark'
  /** Emulates a mobile device with a high-density screen. */
  readonly isPhone?: boolean
}

export const desktop: Screen = { width: 1440, height: 900, colors: 'light' }

interface Message {
  readonly id?: number
  readonly method?: string
  readonly params?: unknown
  readonly result?: Record<string, unknown>
  readonly error?: { readonly message: string }
}

export class DevTools {
  readonly #socket: WebSocket
  readonly #end: () => Promise<void>
  readonly #pending = new Map<number, (message: Message) => void>()
  /** The exceptions and errors that pages have logged, such as violations of their Content Security Policy. */
  readonly errors: string[] = []

  private constructor(socket: WebSocket, end: () => Promise<void>) {
    this.#socket = socket
    this.#end = end
    socket.on('message', (data: Buffer) => this.#onMessage(JSON.parse(data.toString()) as Message))
  }

  static async open(directory: string): Promise<DevTools> {
    const profile = path.join(directory, 'browser')
    const child = startBrowser(profile, 'about:blank')
    const exit = once(child, 'exit')
    // The browser writes its debugging port and WebSocket path to this file.
    const file = path.join(profile, 'DevToolsActivePort')
    const lines = await until('the browser opens its debugging port', async () => {
      const read = existsSync(file) ? readFileSync(file, 'utf8').trim().split('\n') : []
      return read.length === 2 ? read : null
    })
    const socket = new WebSocket(`ws://127.0.0.1:${lines.join('')}`)
    await once(socket, 'open')
    return new DevTools(socket, async () => {
      socket.terminate()
      killBrowser(child)
      await exit
    })
  }

  close(): Promise<void> {
    return this.#end()
  }

  /** Opens a page in an isolated browser context, with its own cache and connections. `script` runs before the page's own scripts. */
  async page(url: string, screen: Screen, script = ''): Promise<BrowserPage> {
    const { browserContextId } = await this.send('Target.createBrowserContext', {})
    const { targetId } = await this.send('Target.createTarget', { url: 'about:blank', browserContextId })
    const { sessionId } = await this.send('Target.attachToTarget', { targetId, flatten: true })
    const send = (method: string, params: object = {}) => this.send(method, params, String(sessionId))
    for (const domain of ['Page', 'Runtime', 'Log']) await send(`${domain}.enable`)
    if (script !== '') await send('Page.addScriptToEvaluateOnNewDocument', { source: script })
    const page = new BrowserPage(send)
    await page.emulate(screen)
    await page.navigate(url)
    return page
  }

  send(method: string, params: object, sessionId?: string): Promise<Record<string, unknown>> {
    const id = this.#pending.size + 1
    return new Promise((resolve, reject) => {
      this.#pending.set(id, ({ result, error }) =>
        error === undefined ? resolve(result ?? {}) : reject(new Error(`${method}: ${error.message}`)),
      )
      this.#socket.send(JSON.stringify({ id, method, params, sessionId }))
    })
  }

  #onMessage(message: Message): void {
    if (message.id !== undefined) this.#pending.get(message.id)?.(message)
    const text = JSON.stringify(message.params)
    const isError =
      message.method === 'Runtime.exceptionThrown' ||
      (message.method === 'Log.entryAdded' && text.includes('"level":"error"'))
    if (isError) this.errors.push(text)
  }
}

export class BrowserPage {
  readonly #send: (method: string, params?: object) => Promise<Record<string, unknown>>

  constructor(send: (method: string, params?: object) => Promise<Record<string, unknown>>) {
    this.#send = send
  }

  async navigate(url: string): Promise<void> {
    await this.#send('Page.navigate', { url })
  }

  async disableCache(): Promise<void> {
    await this.#send('Network.enable')
    await this.#send('Network.setCacheDisabled', { cacheDisabled: true })
  }

  /** Resolves once the page has been painted for this screen. Animations are off, so that a picture never catches one halfway. */
  async emulate({ width, height, colors, isPhone = false }: Screen): Promise<void> {
    await this.#send('Emulation.setEmulatedMedia', {
      features: [
        { name: 'prefers-color-scheme', value: colors },
        { name: 'prefers-reduced-motion', value: 'reduce' },
      ],
    })
    await this.#send('Emulation.setDeviceMetricsOverride', {
      width,
      height,
      deviceScaleFactor: isPhone ? 2 : 1,
      mobile: isPhone,
    })
    await this.value('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
  }

  /** Goes to an address within the page, and waits for its text. */
  async follow(hash: string, text: RegExp): Promise<void> {
    await this.value(`location.assign(${JSON.stringify(hash)})`)
    await this.waitForText(text)
  }

  /** Returns the value of an expression in the page, after waiting for it if it is a promise. */
  async value(expression: string): Promise<unknown> {
    const { result, exceptionDetails } = await this.#send('Runtime.evaluate', {
      expression,
      returnByValue: true,
      awaitPromise: true,
    })
    if (exceptionDetails !== undefined) throw new Error(`${expression}: ${JSON.stringify(exceptionDetails)}`)
    return (result as { readonly value?: unknown }).value
  }

  /** Waits until an expression is true in the page. */
  async waitForCondition(condition: string): Promise<void> {
    await until(condition, async () => ((await this.value(condition)) === true ? true : null))
  }

  /** Waits until the page's visible text matches the pattern. */
  async waitForText(text: RegExp): Promise<void> {
    let seen = ''
    await until(
      `the page says ${String(text)}`,
      async () => {
        seen = String(await this.value('document.body?.innerText ?? ""'))
        return text.test(seen) ? true : null
      },
      () => seen,
    )
  }

  async type(selector: string, text: string): Promise<void> {
    await this.value(`{
      const field = document.querySelector(${JSON.stringify(selector)})
      field.value = ${JSON.stringify(text)}
      field.dispatchEvent(new Event('input', { bubbles: true }))
    }`)
  }

  async click(selector: string): Promise<void> {
    await this.value(`document.querySelector(${JSON.stringify(selector)}).click()`)
  }

  /** Takes a screenshot of the full page, including content below the viewport. */
  async screenshot(file: string): Promise<void> {
    const { data } = await this.#send('Page.captureScreenshot', { captureBeyondViewport: true })
    writeFileSync(file, Buffer.from(String(data), 'base64'))
  }

  async close(): Promise<void> {
    await this.#send('Page.close')
  }
}

async function until<T>(
  what: string,
  poll: () => Promise<T | null>,
  seen: () => string = () => '',
): Promise<T> {
  const found = await waitFor(poll, TIMEOUT_MS)
  if (found === null) throw new Error(`timed out after ${TIMEOUT_MS} ms waiting until ${what}\n${seen()}`)
  return found
}
