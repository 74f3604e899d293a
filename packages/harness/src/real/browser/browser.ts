// Drives the system's Chromium through Playwright, which downloads no browser of its own.
import { writeFileSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import type * as playwright from 'playwright-core'
import { waitFor } from '../../shared/lab/wait-for.ts'
import { reboundHost } from './web-page.ts'

const CHROMIUM = '/usr/bin/chromium'
const TIMEOUT_MS = 30_000

/** The required Debian packages, each with a program that it installs. Browser runs need `ip` to set up their network namespace. */
export const browserPackages: Readonly<Record<string, string>> = { chromium: CHROMIUM, iproute2: 'ip' }

export interface Screen {
  readonly width: number
  readonly height: number
  readonly colors: 'light' | 'dark'
  /** Emulates a mobile device with a high-density screen. */
  readonly isPhone?: boolean
}

export const desktop: Screen = { width: 1440, height: 900, colors: 'light' }

export class Browser {
  /** The exceptions and errors that pages have logged, such as violations of their Content Security Policy. */
  readonly errors: string[] = []
  readonly #browser: playwright.Browser

  private constructor(browser: playwright.Browser) {
    this.#browser = browser
  }

  /** Starts a headless browser, which ends with this process at the latest. */
  static async open(): Promise<Browser> {
    // Playwright is slow to load, and few runs need a browser.
    const { chromium } = await import('playwright-core')
    const browser = await chromium.launch({
      executablePath: CHROMIUM,
      args: ['--disable-gpu', `--host-resolver-rules=MAP ${reboundHost} 127.0.0.1`],
      // Playwright's handlers would close the browser and leave this process running.
      handleSIGTERM: false,
      handleSIGHUP: false,
    })
    return new Browser(browser)
  }

  /** Opens a page with its own cache and connections. `script` runs before the page's own scripts. */
  async page(url: string, screen: Screen, script = ''): Promise<BrowserPage> {
    // Animations are off, so that a picture never catches one halfway.
    const tab = await this.#browser.newPage({ viewport: null, reducedMotion: 'reduce' })
    tab.on('pageerror', (error) => this.errors.push(String(error)))
    tab.on('console', (message) => {
      if (message.type() === 'error') this.errors.push(`${message.text()} at ${message.location().url}`)
    })
    if (script !== '') await tab.addInitScript(script)
    const page = new PlaywrightPage(tab, await tab.context().newCDPSession(tab))
    await page.emulate(screen)
    await page.navigate(url)
    return page
  }

  /** Keeps a page open until `report` resolves, and returns the report. */
  async visit<T>(url: string, report: Promise<T>): Promise<T> {
    const page = await this.page(url, desktop)
    const timeout = sleep(TIMEOUT_MS, undefined, { ref: false }).then(() => {
      throw new Error(`the page did not report back within ${TIMEOUT_MS} ms`)
    })
    try {
      return await Promise.race([report, timeout])
    } finally {
      await page.close()
    }
  }

  close(): Promise<void> {
    return this.#browser.close()
  }
}

/** Keeps Playwright's types out of the harness's declarations, because they need the types of the DOM. */
export interface BrowserPage {
  /** Resolves once the new document has loaded. */
  navigate(url: string): Promise<void>
  disableCache(): Promise<void>
  /** Resolves once the page has been painted for this screen. */
  emulate(screen: Screen): Promise<void>
  /** Goes to an address within the page, and waits for its text. */
  follow(hash: string, text: RegExp): Promise<void>
  /** Returns the value of an expression in the page, after waiting for it if it is a promise. */
  value(expression: string): Promise<unknown>
  /** Waits until an expression is true. Polls from outside, because the dashboard's Content Security Policy forbids `eval`. */
  waitForCondition(condition: string): Promise<void>
  /** Waits until the page's visible text matches the pattern. */
  waitForText(text: RegExp): Promise<void>
  type(selector: string, text: string): Promise<void>
  /** Clicks without scrolling or moving the mouse, either of which would show in the next picture. */
  click(selector: string): Promise<void>
  /** Clicks twice with the mouse, as fast as a person does. */
  doubleClick(selector: string): Promise<void>
  /** Focuses the element, and presses a key such as `Enter`. */
  press(selector: string, key: string): Promise<void>
  /** Confirms or declines the page's dialogs from now on. Returns their texts, which grow with each dialog. */
  answerDialogs(isConfirmed: boolean): readonly string[]
  /** Takes a screenshot of the full page on the emulated device. */
  screenshot(file: string): Promise<void>
  close(): Promise<void>
}

class PlaywrightPage implements BrowserPage {
  readonly #page: playwright.Page
  /** Playwright fixes a page's device when the page opens, but pictures show one live page on several devices. */
  readonly #session: playwright.CDPSession

  constructor(page: playwright.Page, session: playwright.CDPSession) {
    this.#page = page
    this.#session = session
  }

  async navigate(url: string): Promise<void> {
    await this.#page.goto(url)
  }

  async disableCache(): Promise<void> {
    await this.#session.send('Network.enable')
    await this.#session.send('Network.setCacheDisabled', { cacheDisabled: true })
  }

  async emulate({ width, height, colors, isPhone = false }: Screen): Promise<void> {
    await this.#page.emulateMedia({ colorScheme: colors })
    const device = { width, height, deviceScaleFactor: isPhone ? 2 : 1, mobile: isPhone }
    await this.#session.send('Emulation.setDeviceMetricsOverride', device)
    await this.value('new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done)))')
  }

  async follow(hash: string, text: RegExp): Promise<void> {
    await this.value(`location.assign(${JSON.stringify(hash)})`)
    await this.waitForText(text)
  }

  value(expression: string): Promise<unknown> {
    return this.#page.evaluate(expression)
  }

  async waitForCondition(condition: string): Promise<void> {
    const isMet = await waitFor(async () => (await this.value(condition)) === true || null, TIMEOUT_MS)
    if (isMet === null) throw new Error(`timed out waiting until ${condition}`)
  }

  async waitForText(text: RegExp): Promise<void> {
    const read = (): Promise<string> => this.#page.locator('body').innerText()
    const isShown = await waitFor(async () => text.test(await read()) || null, TIMEOUT_MS)
    if (isShown === null) throw new Error(`timed out waiting for ${String(text)} in:\n${await read()}`)
  }

  type(selector: string, text: string): Promise<void> {
    return this.#page.locator(selector).first().fill(text)
  }

  click(selector: string): Promise<void> {
    return this.#page.locator(selector).first().dispatchEvent('click')
  }

  doubleClick(selector: string): Promise<void> {
    return this.#page.locator(selector).first().dblclick({ delay: 50 })
  }

  press(selector: string, key: string): Promise<void> {
    return this.#page.locator(selector).first().press(key)
  }

  answerDialogs(isConfirmed: boolean): readonly string[] {
    const texts: string[] = []
    this.#page.removeAllListeners('dialog')
    this.#page.on('dialog', (dialog) => {
      texts.push(dialog.message())
      void (isConfirmed ? dialog.accept() : dialog.dismiss())
    })
    return texts
  }

  async screenshot(file: string): Promise<void> {
    const { data } = await this.#session.send('Page.captureScreenshot', { captureBeyondViewport: true })
    writeFileSync(file, data, 'base64')
  }

  close(): Promise<void> {
    return this.#page.close()
  }
}
