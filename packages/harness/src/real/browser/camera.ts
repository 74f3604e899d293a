// Takes pictures of the web page, and checks each for accessibility and for content that is wider than the screen.
import { readFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import path from 'node:path'
import { type BrowserPage, desktop, type Screen } from './browser.ts'
import { printLine } from '../../shared/command-line/output.ts'

const require = createRequire(import.meta.url)

const phone: Screen = { width: 390, height: 844, colors: 'light', isPhone: true }
const otherScreens: Readonly<Record<string, Screen>> = {
  dark: { ...desktop, colors: 'dark' },
  'phone-dark': { ...phone, colors: 'dark' },
  phone,
}

const axeCheck = `axe.run({ preload: false, resultTypes: ['violations'] }).then(({ violations }) =>
  violations.map(({ impact, id, nodes }) => ({ impact, text: id + ' at ' + nodes[0].html.slice(0, 200) })))`

export class PageCamera {
  readonly violations: string[] = []
  readonly #directory: string

  constructor(directory: string) {
    this.#directory = directory
  }

  async take(page: BrowserPage, name: string, { width }: Screen = desktop): Promise<void> {
    await page.screenshot(path.join(this.#directory, `${name}.png`))
    if (Number(await page.value('document.documentElement.scrollWidth')) > width)
      this.violations.push(`${name} is wider than the screen`)
    if ((await page.value('"axe" in window')) === false)
      await page.value(readFileSync(require.resolve('axe-core/axe.min.js'), 'utf8'))
    const found = (await page.value(axeCheck)) as readonly { impact: string; text: string }[]
    printLine(
      `${name}.png: axe-core finds ${found.map(({ impact, text }) => `${text} (${impact})`).join('; ') || 'nothing'}`,
    )
    for (const { impact, text } of found)
      if (impact === 'serious' || impact === 'critical') this.violations.push(`${name}: ${text}`)
  }

  /** Takes four pictures: on a desktop and on a phone, light and dark. */
  async takeAll(page: BrowserPage, name: string): Promise<void> {
    await this.take(page, name)
    for (const [suffix, screen] of Object.entries(otherScreens)) {
      await page.emulate(screen)
      await this.take(page, `${name}-${suffix}`, screen)
    }
    await page.emulate(desktop)
  }
}
