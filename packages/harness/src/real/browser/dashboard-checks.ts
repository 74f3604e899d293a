// Checks of the web page that need a real browser: HTML is escaped, cross-origin pages get no access, and nothing is shown without a token.
import { connect } from '@quorate/client'
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { createServer, get } from 'node:http'
import type { AddressInfo } from 'node:net'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { type DevCluster, nodeUrlAt, fetchOverview } from './dev-cluster.ts'
import { desktop, type Browser } from './browser.ts'
import type { PageCamera } from './camera.ts'
import { printLine } from '../../shared/command-line/output.ts'

/** The page never uses `<marquee>` itself, so any such element must have been injected. */
const markup = (name: string): string => `<marquee>${name}</marquee>`

/** Checks that a node's web page escapes HTML and direction marks in a key, in its value and in an event. */
export async function checkHtmlEscaping(
  browser: Browser,
  { url, pageUrl }: DevCluster,
  camera: PageCamera,
): Promise<void> {
  const cache = await connect(url)
  // A node's page only reports keys of the shards that it leads, so pick the node that leads the most shards, and write keys to every
  // shard.
  const { nodes } = await fetchOverview(pageUrl)
  const nodeUrl = nodeUrlAt(
    nodes.findIndex(({ leads }) => leads === Math.max(...nodes.map((node) => node.leads ?? 0))),
  )
  const keys = Array.from({ length: 40 }, (_, index) => `${markup('key')}:\u202egpj.exe\n  ${index}`)
  for (const key of keys) await cache.set(key, `${markup('value')}\u202e`)
  // The reads make these keys hot.
  const end = new AbortController()
  const reads = (async () => {
    while (!end.signal.aborted) await Promise.all([cache.getMany(keys), sleep(50)])
  })()
  // The node logs a rejected origin, which puts the markup into an event.
  await once(get(nodeUrl, { agent: false, headers: { origin: markup('event') } }), 'response')
  const page = await browser.page(nodeUrl, desktop)
  const visibleText = 'document.body.innerText + document.querySelector(".search input")?.value'
  const expectText = async (text: RegExp): Promise<void> => {
    await page.waitForText(text)
    assert((await page.value('document.querySelector("marquee")')) === null, 'the page rendered text as HTML')
    assert(!String(await page.value(visibleText)).includes('\u202e'), 'the page obeys a direction mark')
  }
  await expectText(/<marquee>event/)
  await page.follow('#/events', /origin_refused/)
  await expectText(/<marquee>event/)
  await page.follow('#/hot', /operations per second/)
  await expectText(/Busiest keys[^]*<marquee>key.*\\u202egpj/)
  await page.click('.ranking a[href*=marquee]')
  await expectText(/TTL[^]*<marquee>key.*\\u202egpj\.exe\\n {2}\d/)
  await page.click('.key-list td a')
  await expectText(/Version[^]*<marquee>value.*\\u202e/)
  end.abort()
  await reads
  await camera.take(page, 'key-markup')
  await page.follow(`#/keys?match=${encodeURIComponent('*\u202e*')}`, /No key selected/)
  await expectText(/\b40 keys/)
  await Promise.all([page.close(), cache.close()])
  printLine('HTML and direction marks in keys, values and events stay text')
}

/** Runs in a page and in its frames. Each frame that loads sends its title and URL to the parent page. */
const reportFrameUrlScript = `
  window.framed = []
  addEventListener('message', ({ data }) => framed.push(data))
  if (parent !== window) addEventListener('load', () => parent.postMessage(document.title + ' ' + location.href, '*'))`

/**
 * Checks that a page served from another port cannot embed the dev and node pages in a frame, or fetch their data. As a control, both
 * actions must succeed against the server of the embedding page.
 */
export async function checkCrossOriginBlocked(browser: Browser, dev: DevCluster): Promise<void> {
  const server = createServer((_, response) =>
    response.setHeader('content-type', 'text/html').end('<title>Quorate</title>'),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  const own = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`
  const page = await browser.page(`${own}foreign`, desktop, reportFrameUrlScript)
  await page.waitForCondition('document.title === "Quorate" && document.body !== null')
  await page.value(`(async () => {
    const read = []
    for (const url of ${JSON.stringify([dev.pageUrl, nodeUrlAt(0), own])}) {
      await new Promise((onload) => document.body.append(Object.assign(document.createElement('iframe'), { src: url, onload })))
      await fetch(url + 'page/picture').then(() => read.push(url), () => undefined)
    }
    window.read = read
  })()`)
  await page.waitForCondition('window.read !== undefined')
  const seen = JSON.stringify(await page.value('[read, framed.filter((one) => one.startsWith("Quorate"))]'))
  assert(seen === JSON.stringify([[own], [`Quorate ${own}`]]), `a cross-origin page read and framed ${seen}`)
  await page.close()
  server.close()
  printLine('a cross-origin page can neither read the page nor frame it')
}

export async function checkTokenRequired(
  browser: Browser,
  { pageUrl, data }: DevCluster,
  camera: PageCamera,
): Promise<void> {
  const page = await browser.page(pageUrl, desktop)
  const signIn = async (token: string): Promise<void> => {
    assert(
      (await page.value('document.querySelector("section, #well")')) === null,
      'the page shows a view without a token',
    )
    await page.type('input[type=password]', token)
    await page.click('form button')
  }
  await page.waitForText(/requires a token/)
  await signIn('a-guess')
  await page.waitForText(/is invalid or has been revoked/)
  await camera.take(page, 'sign-in')
  await signIn(readFileSync(path.join(data, 'token'), 'utf8'))
  await page.waitForText(/1 node/)
  await camera.take(page, 'empty')
  await page.follow('#/keys', /No keys found/)
  await page.close()
  printLine('with tokens enabled, the page shows nothing before sign-in')
}
