// The dashboard of `quorate dev` in Chromium, on real nodes: where its figures come from, what it shows as unknown, and its forms.
import path from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { binPath } from '../../../../cli/src/bin-path.ts'
import { start } from '../../../../cli/test/support/shell.ts'
import { sharedBrowser, startDashboardCluster, textsOf, TIMEOUT_MS } from '../../support/dashboard-pages.ts'

const open = sharedBrowser()

function run(...words: string[]): ReturnType<typeof start> {
  const running = start([process.execPath, binPath, ...words])
  onTestFinished(async () => {
    running.child.kill('SIGTERM')
    await running.exit
  }, TIMEOUT_MS)
  return running
}

function startDev(nodes: number, ...flags: string[]) {
  const ending = new AsyncDisposableStack()
  onTestFinished(() => ending.disposeAsync(), TIMEOUT_MS)
  return startDashboardCluster(ending, nodes, ...flags)
}

/** Lists the page's actions in `actions`. */
const recordActions = `{
  window.actions = []
  const send = fetch
  window.fetch = (url, init) => (init.method === 'POST' && actions.push(url), send(url, init))
}`

test('the hit rate and the charts cover the time before the page opened, for every viewer and after a reload', async () => {
  const { url, nodeUrl, cache } = await startDev(1)
  await cache.set('there', 1)
  for (let at = 0; at < 90; at += 1) await cache.get(`absent:${at}`)
  const first = await open(url)
  await first.waitForText(/Hit rate\s+0 %\s+in the last/)
  for (let at = 0; at < 10; at += 1) await cache.get('there')
  const tenPercent = /Hit rate\s+10 %\s+in the last/
  await first.waitForText(tenPercent)
  const since = await textsOf(first, '.caption h2')
  expect(since).toEqual([expect.stringMatching(/^All nodes, since \d/)])

  const second = await open(nodeUrl)
  await first.navigate(url)
  for (const page of [first, second]) {
    await page.waitForText(tenPercent)
    expect(await textsOf(page, '.caption h2')).toEqual(since)
  }
})

test('with all nodes stopped, the figures are unknown, and a restarted node shows them again', async () => {
  const { url, cache } = await startDev(1, '--max-bytes', '64MiB')
  await cache.set('key', 1)
  const page = await open(url)
  await page.waitForText(/of 64 MiB/)
  await page.click('button.kill')
  await page.waitForText(/n1 is stopped[^]*no charts/)
  expect(await textsOf(page, '.tile dd:not(.figure)')).toEqual(
    Array.from({ length: 6 }, () => ['–', 'unknown']).flat(),
  )
  await page.follow('#/events', /on 0 of 1 node[^]*Not included: n1 \(stopped\)/)
  await page.follow('#/cluster', /1 node, shards unknown/)
  expect(await textsOf(page, '[aria-label=Nodes] tbody tr')).toEqual(['n1 stopped – – – – – – –'])
  await page.click('button.start')
  await page.follow('#/overview', /Keys\s+[1-9][^]*of 64 MiB[^]*All nodes, since/)
})

test('events, clients and hot keys include a node that was started by hand, and name a node without --http', async () => {
  const { url, port, data } = await startDev(1)
  const join = (index: number, ...flags: string[]): unknown => {
    const id = `n${index + 1}`
    const ports = [
      '--listen',
      `127.0.0.1:${port + index}`,
      '--peer-listen',
      `127.0.0.1:${port + 100 + index}`,
    ]
    return run(
      'serve',
      '--id',
      id,
      '--data',
      path.join(data, id),
      ...ports,
      '--join',
      `127.0.0.1:${port + 100}`,
      ...flags,
    )
  }
  join(1, '--http', `127.0.0.1:${port + 201}`)
  join(2)
  const page = await open(`${url}#/events`)
  const note = String.raw`Not included: n3 \(runs without --http\)`
  await page.waitForText(new RegExp(String.raw`on 2 of 3 nodes[^]*${note}[^]*n2\s+has opened its HTTP port`))
  await page.follow('#/clients', new RegExp(`to 2 of 3 nodes[^]*${note}`))
  await page.follow('#/hot', new RegExp(`operations per second[^]*${note}`))
})

test('an open key loses its value when it expires, and closing it returns the focus to its link', async () => {
  const { url, cache } = await startDev(1)
  await cache.set('lasting', 'kept')
  const page = await open(`${url}#/keys`)
  await page.press('.key-list td a', 'Enter')
  await page.waitForText(/kept/)
  await page.press('.entry a.button', 'Enter')
  await page.waitForCondition('document.activeElement.textContent.trim() === "lasting"')

  await cache.set('brief', 'secret', { ttl: 6000 })
  await page.follow(`#/keys?match=brief&key=${Buffer.from('brief').toString('hex')}`, /TTL\s+\d s[^]*secret/)
  await page.waitForText(/brief\s+elapsed[^]*This key does not exist/)
  expect(await textsOf(page, '[aria-label=Value]')).toEqual([])
})

test('adding a shard needs a confirmation, and a double click acts once', async () => {
  const { url, cache } = await startDev(1)
  await cache.admin.pause()
  const page = await open(url, recordActions)
  const declined = page.answerDialogs(false)
  await page.doubleClick('#add-shard')
  expect([declined, await page.value('actions')]).toEqual([[expect.stringMatching(/^Add a shard/)], []])

  page.answerDialogs(true)
  await page.doubleClick('#add-shard')
  await page.waitForText(/paused: /)
  expect(await page.value('document.body.innerText')).not.toContain('blocked: paused')
  // A second tab may still show two shards.
  const secret = String(await page.value('document.querySelector("meta[name=quorate-orders]").content'))
  const repeated = await fetch(`${url}page/add-shard?shards=2`, {
    method: 'POST',
    headers: { 'x-quorate-orders': secret },
  })
  expect(await repeated.text()).toBe('no shard was added, because the cluster now has 3 shards\n')
  expect((await cache.admin.view()).slots?.shards).toHaveLength(3)

  await page.doubleClick('.load input')
  await page.waitForText(/[1-9]\d* succeeded/)
  await page.doubleClick('button.kill')
  await page.waitForText(/n1 is stopped/)
  await page.doubleClick('button.start')
  await page.waitForCondition('document.querySelector("button.kill") !== null')
  expect(await page.value('actions')).toEqual(
    ['add-shard?shards=2', 'load?on=true', 'kill?node=n1', 'start?node=n1'].map((action) => `page/${action}`),
  )
})

test('under --tls, the page takes any token of the cluster with its own rights, also between curly quotes', async () => {
  const { url, cache } = await startDev(1, '--tls')
  const token = await cache.admin.createToken('viewer', { rights: ['read'], prefixes: ['app:'] })
  await cache.set('app:key', 1)
  const page = await open(url)
  const signIn = async (text: string, answer: RegExp): Promise<void> => {
    await page.type('input[type=password]', text)
    await page.press('input[type=password]', 'Enter')
    await page.waitForText(answer)
  }
  await signIn('to’ken', /cannot contain the character ’/)
  await signIn('a-guess', /is invalid or has been revoked/)
  await signIn(`“${token}”`, /1 node, 2 shards/)
  await page.click('button.kill')
  await page.waitForText(/a token with the admin right is required/)
  await page.follow('#/clients', /a token with the admin right is required/)
  await page.follow('#/keys?match=app:', /app:key[^]*search complete/)
  await cache.admin.revokeToken('viewer')
  await page.waitForText(/is invalid or has been revoked/)
  expect(await textsOf(page, '.panel:not(form)')).toEqual([])
})
