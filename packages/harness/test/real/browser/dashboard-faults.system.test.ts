// The dashboard in Chromium while nodes hang, stop and leave. The tests share one cluster, and each leaves all its members running.
import assert from 'node:assert/strict'
import { once } from 'node:events'
import { createServer } from 'node:net'
import path from 'node:path'
import { lockHolder } from '@quorate/runtime'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { quorate } from '../../../../cli/test/support/shell.ts'
import { mockScript } from '../../../src/real/browser/dashboard-mocks.ts'
import { fetchOverview } from '../../../src/real/browser/dev-cluster.ts'
import {
  type DashboardCluster,
  sharedBrowser,
  startDashboardCluster,
  textsOf,
} from '../../support/dashboard-pages.ts'

const open = sharedBrowser()
const ending = new AsyncDisposableStack()
let dev: DashboardCluster

beforeAll(async () => void (dev = await startDashboardCluster(ending, 4)))
afterAll(() => ending.disposeAsync())

const NOTHING_WRONG = /checks found nothing wrong/

test('an advice stays open, and keeps the focus, while a figure in its title changes', async () => {
  const real = await fetchOverview(dev.url)
  const advice = {
    check: 'databases have space',
    level: 'advice',
    means: 'it is filling',
    do: 'wait',
  } as const
  const pictures = [81, 82].map((used) => ({
    ...real,
    askAgainMs: 100,
    findings: [0, 1].map((database) => ({ ...advice, what: `database ${database} uses ${used} MiB` })),
  }))
  const page = await open(dev.url, mockScript(pictures))
  await page.press('.finding:nth-child(2) summary', 'Enter')
  await page.waitForCondition(`polls > ${Number(await page.value('polls')) + 2}`)
  expect(await textsOf(page, 'details[open] summary:focus')).toEqual([expect.stringMatching(/database 1/)])
})

test('a new shard raises no alarm before it has slots, and its button keeps the focus', async () => {
  const page = await open(
    dev.url,
    `{
      window.alarms = new Set()
      new MutationObserver(() => {
        for (const one of document.querySelectorAll('.finding:has(.bad), .verdict.bad')) alarms.add(one.textContent)
      }).observe(document, { subtree: true, childList: true, characterData: true })
    }`,
  )
  await page.waitForText(NOTHING_WRONG)
  await page.value('alarms.clear()')
  page.answerDialogs(true)
  await page.press('#add-shard', 'Enter')
  await page.waitForCondition('document.querySelector(\'.copy.leader[title^="shard 3"]\') !== null')
  expect(await page.value('[[...alarms], document.activeElement.id]')).toEqual([[], 'add-shard'])
})

test('a drained node that is stopped gets the command that removes it, and no finding after that', async () => {
  const node = (...words: string[]) =>
    quorate('node', ...words, '--yes', '--endpoints', `127.0.0.1:${dev.port}`)
  expect(await node('drain', 'n4', '--wait')).toMatchObject({ code: 0 })
  const page = await open(dev.url)
  await page.waitForText(/n4\s+drained/)
  await page.click('[aria-label="kill -9 n4"]')
  await page.waitForText(/n4 is drained and stopped[^]*quorate node remove n4/)
  expect(await node('remove', 'n4')).toMatchObject({ code: 0 })
  await page.waitForText(/3 nodes, /)
  await page.waitForText(NOTHING_WRONG)
})

test('while a node is paused, the clients of the other nodes are listed', async () => {
  const page = await open(`${dev.url}#/events`)
  await page.waitForText(NOTHING_WRONG)
  const pid = lockHolder(path.join(dev.data, 'n2', 'lock')) ?? assert.fail('n2 does not run')
  process.kill(pid, 'SIGSTOP')
  onTestFinished(() => void process.kill(pid, 'SIGCONT'))
  await page.follow('#/clients', /connections? to \d of \d nodes[^]*Not included: n2/)
  expect(await textsOf(page, 'td b')).toContain('n1')
})

test('Start works while Add shard waits for a majority, and the page says why either has failed', async () => {
  const page = await open(dev.url)
  await page.waitForText(NOTHING_WRONG)
  await page.waitForCondition(
    'document.querySelector("#add-shard:not([aria-disabled=true], :disabled)") !== null',
  )
  await page.click('[aria-label="kill -9 n2"]')
  await page.waitForText(/n2 is stopped/)
  await page.click('[aria-label="kill -9 n3"]')
  await page.waitForText(/n2, n3 are stopped[^]*shards meta.* have no leader/)
  // With its port taken, n2 exits again, so the cluster still has no majority.
  const occupant = createServer((socket) => socket.destroy()).listen(dev.port + 1, '127.0.0.1')
  onTestFinished(() => void occupant.close())
  await once(occupant, 'listening')
  page.answerDialogs(true)
  await page.click('#add-shard')
  await page.click('[aria-label="Start n2"]')
  await page.waitForText(
    /no shard was added, because the cluster did not answer[^]*n2 has exited \(exit code \d+\), see \S+\.log/,
  )
  await once(occupant.close(), 'close')
  for (const name of ['n2', 'n3']) await page.click(`[aria-label="Start ${name}"]`)
  await page.waitForCondition('document.querySelector("button.start") === null')
  expect(await dev.cache.get('absent')).toBeUndefined()
})
