// The demonstration of `quorate dev`, without a browser: a node is killed and started from the page, and no operation fails.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import type { ClusterOverview } from '@quorate/dashboard'
import { expect, test } from 'vitest'
import { binPath } from '../../../cli/src/bin-path.ts'
import { freeDevPort, start, until } from '../../../cli/test/support/shell.ts'

test('the dashboard kills and restarts a node, and no operation of its demo load fails', async () => {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-page-'))
  const port = await freeDevPort(3)
  const size = ['--nodes', '3', '--shards', '2', '--port', `${port}`]
  const dev = start([process.execPath, binPath, 'dev', ...size, '--data', directory])
  try {
    const url = await until(
      () => (dev.out().includes('ready ') ? /^page (\S+)\/$/m.exec(dev.err())?.[1] : undefined),
      () => `no page: ${dev.out()}${dev.err()}`,
    )
    const index = await fetch(`${url}/`)
    expect(index.headers.get('content-security-policy')).toContain("frame-ancestors 'none'")
    const secret = /name="quorate-orders" content="([\w-]+)"/.exec(await index.text())?.[1] ?? ''
    const order = async (text: string, headers: Record<string, string> = { 'x-quorate-orders': secret }) =>
      (await fetch(`${url}/page/${text}`, { method: 'POST', headers })).status
    let overview: ClusterOverview | undefined
    const see = (what: string, isSeen: (overview: ClusterOverview) => boolean | undefined) =>
      until(
        async () => {
          overview = (await (await fetch(`${url}/page/picture`)).json()) as ClusterOverview
          return isSeen(overview) === true ? overview : undefined
        },
        () => `${what}: ${JSON.stringify(overview)} ${dev.err()}`,
      )

    expect(await order('kill?node=n1', {})).toBe(403)
    const { nodes } = await see('nobody leads', (seen) => seen.nodes.some(({ leads }) => (leads ?? 0) > 0))
    const victim = nodes.toSorted((one, other) => (other.leads ?? 0) - (one.leads ?? 0))[0]?.name ?? ''
    expect(await order('load?on=true')).toBe(200)
    await see('there is no load', ({ demo }) => demo !== undefined && demo.load.done > 10)

    await see('no event loop is busy', (seen) => seen.nodes.some(({ busy }) => busy !== null && busy > 0))

    expect(await order(`kill?node=${victim}`)).toBe(200)
    const dead = await see('the node does not die', (seen) =>
      seen.nodes.some(({ name, state }) => name === victim && state === 'stopped'),
    )
    expect(dead.findings[0]).toMatchObject({ level: 'wrong' })
    const copies = dead.placement.flatMap((shard) => shard.copies.filter(({ node }) => node === victim))
    expect(copies.map(({ role }) => role)).toEqual(['down', 'down'])
    expect(dead.demo?.processes.find(({ name }) => name === victim)?.order).toBe('start')
    expect(await (await fetch(`${url}/page/events`)).text()).toContain(
      `"node":"${victim}","code":"killed_from_page"`,
    )
    const before = dead.demo?.load.done ?? 0
    await see('the others do not go on', ({ demo }) => demo !== undefined && demo.load.done > before + 20)

    expect(await order(`start?node=${victim}`)).toBe(200)
    const back = await see('the node does not come back', (seen) =>
      seen.nodes.every(({ state }) => state === 'serving'),
    )
    expect(back.demo?.load).toMatchObject({ isOn: true, failed: 0 })
    dev.child.kill('SIGTERM')
    expect(await dev.exit).toBe(0)
  } finally {
    dev.child.kill('SIGKILL')
    await dev.exit
    rmSync(directory, { recursive: true, force: true })
  }
})
