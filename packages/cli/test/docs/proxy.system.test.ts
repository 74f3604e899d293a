// Runs the section "Behind a proxy" of docs/operations/start.md with Debian's nginx. Only its addresses and paths are replaced.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { connect } from '@quorate/client'
import { expect, onTestFinished, test, vi } from 'vitest'
import { blockOf, readPage } from '../../../harness/src/real/install/guide-examples.ts'
import { skipWithout } from '../../../harness/test/support/skip.ts'
import { binPath } from '../../src/bin-path.ts'
import { freePort, quorate, type Running, start } from '../support/shell.ts'

const NGINX = '/usr/sbin/nginx'
const STREAM_MODULE = '/usr/lib/nginx/modules/ngx_stream_module.so'
const NUMBERS = [1, 2, 3]
const PATIENTLY = { timeout: 150_000, interval: 100 }

const [, section = ''] = /^## Behind a proxy$(.*?)^## /ms.exec(readPage('docs/operations/start.md')) ?? []

/** Returns a function that replaces the manual's addresses with loopback, and each of its ports with a free one. */
async function localAddresses(): Promise<(text: string) => string> {
  const pairs: [string, string][] = []
  for (const number of NUMBERS) {
    const proxyPort = await freePort()
    pairs.push(
      [`10.0.0.${number}:7400`, `127.0.0.1:${await freePort()}`],
      [`10.0.0.${number}:7500`, `127.0.0.1:${await freePort()}`],
      [`listen 740${number}`, `listen 127.0.0.1:${proxyPort}`],
      [`cache.example.com:740${number}`, `localhost:${proxyPort}`],
    )
  }
  pairs.push(['cache.example.com,10.0.0.1', 'localhost,127.0.0.1'])
  return (text) => {
    const local = pairs.reduce((result, [from, to]) => result.replaceAll(from, to), text)
    expect(local).not.toMatch(/10\.0\.0\.|example\.com|listen \d+;/)
    return local
  }
}

function startForTest(...command: readonly string[]): Running {
  const running = start(command)
  onTestFinished(async () => {
    running.child.kill('SIGKILL')
    await running.exit
  })
  return running
}

async function succeed(...args: string[]): Promise<string> {
  const { code, out, err } = await quorate(...args)
  expect(code, `${out}${err}`).toBe(0)
  return out
}

test('a client behind nginx, with TLS and a port for each node, survives the kill -9 of the leader', async (context) => {
  skipWithout(context, { nginx: NGINX, 'libnginx-mod-stream': STREAM_MODULE })
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-proxy-'))
  onTestFinished(() => rmSync(directory, { recursive: true, force: true }))
  const file = (name: string): string => path.join(directory, name)
  const local = await localAddresses()

  // With one process, the end of the test leaves no worker behind.
  const frame = `load_module ${STREAM_MODULE}; daemon off; master_process off; pid ${file('nginx.pid')}; events {}`
  writeFileSync(file('nginx.conf'), `${frame}\n${local(blockOf(section, 'nginx'))}`)
  startForTest(NGINX, '-e', 'stderr', '-c', file('nginx.conf'))

  await succeed('certificate', 'authority', '--dir', directory)
  const nodes = new Map<string, Running>()
  for (const number of NUMBERS) {
    const id = `n${number}`
    const settings = {
      id,
      data: file(id),
      listen: `10.0.0.${number}:7400`,
      peerListen: `10.0.0.${number}:7500`,
      bootstrap: Object.fromEntries(NUMBERS.map((other) => [`n${other}`, `10.0.0.${other}:7500`])),
      shards: 1,
      tls: { cert: file(`${id}.pem`), key: file(`${id}-key.pem`), ca: file('ca.pem') },
      tokens: true,
    }
    writeFileSync(file(`${id}.yaml`), local(JSON.stringify(settings)))
    const commands = blockOf(section, 'sh').replace(' n1 ', ` ${id} `).replace(':7401', `:740${number}`)
    const [certify = [], serve = []] = local(commands)
      .replace('/etc/quorate.yaml', file(`${id}.yaml`))
      .split('\n')
      .map((line) => line.split(' ').slice(1))
    await succeed(...certify, '--dir', directory)
    nodes.set(id, startForTest(process.execPath, binPath, ...serve))
  }

  const url = local(/`(quorates:.*?)`/.exec(section)?.[1] ?? '')
  const access = ['--endpoints', local('cache.example.com:7401'), '--tls-ca', file('ca.pem')]
  access.push('--token-file', file('n1/admin-token'))
  await vi.waitFor(() => succeed('token', 'list', ...access), PATIENTLY)
  const token = (await succeed('token', 'create', 'shop', '--rights', 'read,write', ...access)).trim()
  const cache = await connect(url.replace('TOKEN', token), { tls: { ca: file('ca.pem') }, timeout: 30_000 })
  onTestFinished(() => cache.close())
  expect(cache.topology().nodes.map(({ clientAddress }) => clientAddress)).toEqual(
    NUMBERS.map((number) => local(`cache.example.com:740${number}`)),
  )
  expect(await cache.incr('orders')).toBe(1)

  const { shards } = await cache.health()
  const leader = nodes.get(shards.find(({ shard }) => shard === 1)?.leader ?? '')
  const writes = Array.from({ length: 100 }, () => cache.incr('orders'))
  leader?.child.kill('SIGKILL')
  expect(await leader?.exit).toBeNull()
  await Promise.all(writes)
  expect(await cache.incr('orders')).toBe(102)
  for (const node of nodes.values()) expect(node.err()).not.toContain('address_shared')
}, 400_000)
