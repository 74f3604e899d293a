// A real node with a file of settings and a port for operators, as its operator sees it from the start to the stop.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { closeSync, existsSync, mkdtempSync, openSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { afterEach, beforeEach, expect, test } from 'vitest'
import { binPath } from '../../cli/src/bin-path.ts'
import { freePort, quorate, type Running, start, until } from '../../cli/test/support/shell.ts'

let directory: string
let running: Running | null = null

beforeEach(() => {
  directory = mkdtempSync(path.join(tmpdir(), 'quorate-serve-'))
})
afterEach(async () => {
  running?.child.kill('SIGKILL')
  await running?.exit
  running = null
  rmSync(directory, { recursive: true })
})

async function fetchPath(
  address: string,
  pathname: string,
): Promise<{ status: number; body: string } | undefined> {
  try {
    const response = await fetch(`http://${address}${pathname}`)
    return { status: response.status, body: await response.text() }
  } catch {
    return undefined
  }
}

test('a node becomes alive and then ready, serves metrics, and on SIGTERM logs its stop and exits 0', async () => {
  const [listen, peerListen, http] = [await freePort(), await freePort(), await freePort()].map(
    (port) => `127.0.0.1:${port}`,
  ) as [string, string, string]
  const file = path.join(directory, 'q.yaml')
  const settings = { id: 'n1', data: path.join(directory, 'data'), listen, peerListen, http, shards: 2 }
  // The other node that is named is missing, so that no cluster can form yet.
  const absent = `127.0.0.1:${await freePort()}`
  const bootstrap = { n1: peerListen, n2: absent }
  writeFileSync(file, JSON.stringify({ ...settings, bootstrap, tuning: { segmentBytes: 1_048_576 } }))
  const node = start([process.execPath, binPath, 'serve', '--config', file])
  running = node
  const blank = await until(
    async () => {
      expect(node.child.exitCode, node.err()).toBe(null)
      const seen = await fetchPath(http, '/readyz?verbose')
      return seen?.body.includes('cluster') ? seen : undefined
    },
    () => node.err(),
    60_000,
  )
  expect(blank.status).toBe(503)
  expect(blank.body).toMatch(
    /\[\+\] running: running\n[^]*\[-\] cluster: has not joined a cluster yet\n[^]*not ready: /,
  )
  expect(await fetchPath(http, '/healthz')).toEqual({ status: 200, body: 'ok\n' })
  expect((await fetchPath(http, '/metrics'))?.body).toMatch(/^quorate_ready\{node="n1"\} 0$/m)

  const peer = [
    '--listen',
    `127.0.0.1:${await freePort()}`,
    '--peer-listen',
    absent,
    '--segment-bytes',
    '1048576',
  ]
  const named = [
    '--id',
    'n2',
    '--data',
    path.join(directory, 'data2'),
    '--bootstrap',
    `n1=${peerListen},n2=${absent}`,
  ]
  // This module is loaded before the launcher, as tracing agents are, and has used the pool by then.
  const agent = ['--require', path.join(directory, 'agent.cjs')]
  writeFileSync(agent[1] ?? '', "require('node:fs').stat('/', () => undefined)")
  const second = start([
    process.execPath,
    ...agent,
    binPath,
    'serve',
    ...named,
    ...peer,
    '--log-level',
    'warn',
  ])
  try {
    const ready = await until(
      async () => {
        const seen = await fetchPath(http, '/readyz?verbose')
        return seen?.status === 200 ? seen : undefined
      },
      () => `${node.err()}${second.err()}`,
      60_000,
    )
    for (const name of ['storage', 'meta group', 'shard 1', 'shard 2'])
      expect(ready.body).toContain(`[+] ${name}: `)
    // Both ports tell a probe the same; the port for peers is none for probes.
    for (const address of [http, listen]) {
      const { code, out } = await quorate('health', '--node', address, '-o', 'json')
      const { verdict, checks } = JSON.parse(out) as { verdict: string; checks: { name: string }[] }
      expect([code, verdict], out).toEqual([0, 'healthy'])
      expect(checks.map(({ name }) => name)).toEqual(
        expect.arrayContaining(['alive', 'meta group', 'shard 2']),
      )
    }
    expect((await quorate('health', '--node', peerListen)).code).toBe(5)
    for (const key of ['a', 'b', 'c', 'd', 'e', 'f'])
      expect((await quorate('set', key, 'value', '--endpoints', listen, '--timeout', '20s')).code).toBe(0)
    // A follower hears later than its leader, and than the client, that the last write is committed.
    const body = await until(
      async () => {
        const { body: shown = '' } = (await fetchPath(http, '/metrics')) ?? {}
        const keys = [...shown.matchAll(/^quorate_shard_keys\{shard="[12]",node="n1"\} (\d+)$/gm)]
        return keys.reduce((sum, [, count]) => sum + Number(count), 0) === 6 ? shown : undefined
      },
      () => 'the metrics do not show the six keys',
    )
    expect(Number(/^quorate_log_write_seconds_count\{.*\} (\d+)$/m.exec(body)?.[1])).toBeGreaterThan(6)

    const shown = await quorate('events', '--node', http, '-o', 'json')
    const events = JSON.parse(shown.out) as { code: string; leader?: string }[]
    // Each of three groups has a leader, here or at the other node.
    const leaders = events.filter(({ code }) => code === 'leads' || code === 'led_elsewhere')
    expect(leaders.length, shown.out).toBeGreaterThanOrEqual(3)
    expect(leaders.every(({ leader = 'n2' }) => leader === 'n2')).toBe(true)

    const cache = await connect([listen])
    try {
      expect(await cache.get('a')).toBe('value')
      // One second is enough for a few entries, unless the machine is very busy.
      await until(
        async () => {
          const { entries, entriesSeen } = JSON.parse(
            (await fetchPath(http, '/hot?seconds=1'))?.body ?? '',
          ) as Record<string, number>
          return entriesSeen === entries ? true : undefined
        },
        () => 'a count does not see all entries',
      )
      const clients = JSON.parse((await fetchPath(http, '/clients'))?.body ?? '') as {
        clients: { token: null }[]
      }
      expect(clients.clients[0]).toMatchObject({
        protocol: 'quorate',
        address: expect.stringContaining('127.0.0.1:') as string,
        token: null,
      })
    } finally {
      await cache.close()
    }

    // SIGHUP comes like this from a log rotation, or from the end of the terminal behind `nohup`.
    node.child.kill('SIGHUP')
    await until(
      () => (node.err().includes('"hangup_ignored"') ? true : undefined),
      () => node.err(),
    )
    expect(await fetchPath(http, '/healthz')).toEqual({ status: 200, body: 'ok\n' })
    node.child.kill('SIGTERM')
    expect(await node.exit, node.err()).toBe(0)
    expect(await fetchPath(http, '/healthz')).toBe(undefined)
    const lines = node
      .err()
      .trimEnd()
      .split('\n')
      .map((line) => JSON.parse(line) as { code: string; node: string; level: string; address?: string })
    const codes = lines.map(({ code }) => code)
    expect(codes[0]).toBe('http_listening')
    expect(lines[0]).toMatchObject({ level: 'info', node: 'n1', address: http })
    expect(codes).toContain('cluster_formed')
    expect(codes.slice(codes.indexOf('stopping')).at(-1)).toBe('stopped')
  } finally {
    second.child.kill('SIGKILL')
    await second.exit
  }
  // At this level a node without trouble says little.
  expect(second.err()).not.toContain('"code":"listening"')
  // Only Linux lets the node count its threads.
  expect(second.err().includes('"code":"thread_pool_small"')).toBe(process.platform === 'linux')
  expect(node.err()).not.toContain('thread_pool_small')
})

test.for(['/dev/full', 'closed pipe'])(
  'a node keeps running if its log cannot be written: %s',
  async (broken, { skip }) => {
    skip(broken === '/dev/full' && !existsSync(broken), 'this system has no /dev/full')
    const [listen, peerListen] = [await freePort(), await freePort()].map((port) => `127.0.0.1:${port}`) as [
      string,
      string,
    ]
    const full = broken === '/dev/full' ? openSync(broken, 'w') : null
    const place = [
      '--data',
      path.join(directory, full === null ? 'pipe' : 'full'),
      '--segment-bytes',
      '1048576',
    ]
    const named = ['--id', 'n1', '--bootstrap', `n1=${peerListen}`, '--shards', '1', '--log-level', 'debug']
    const child = spawn(
      process.execPath,
      [binPath, 'serve', '--listen', listen, '--peer-listen', peerListen, ...place, ...named],
      { stdio: ['ignore', 'ignore', full ?? 'pipe'] },
    )
    try {
      if (full !== null) closeSync(full)
      child.stderr?.destroy()
      await until(
        async () => {
          expect([child.exitCode, child.signalCode], broken).toEqual([null, null])
          const got = await quorate('get', 'k', '--endpoints', listen, '--timeout', '1s')
          return got.code === 3 ? true : undefined
        },
        () => broken,
        60_000,
      )
      const exit = once(child, 'exit')
      child.kill('SIGTERM')
      expect((await exit)[0], broken).toBe(0)
    } finally {
      child.kill('SIGKILL')
    }
  },
)
