// Follows "Replace the authority" of docs/operations/security.md while a client works, and starts nodes with a wrong CA file.
import { execFile } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { setTimeout as sleep } from 'node:timers/promises'
import { connect } from 'node:tls'
import { promisify } from 'node:util'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { createNode, type NodeEvent } from '@quorate/node'
import { expect, onTestFinished, test, vi } from 'vitest'
import { PeerTransport } from '../../../node/src/replication/links/peer-transport.ts'
import { anyCodec } from '../../../inspection/src/entries/any-codec.ts'
import { binPath } from '../../src/bin-path.ts'
import { makeAuthority, makeNodeCertificate } from '../../src/certificate/files.ts'
import { connectInternalClient } from '../../../server/src/internal-client/internal-client.ts'
import { openRedisPort } from '../../../server/src/redis-port/redis-port.ts'
import { type TlsFlags, tlsOf } from '../../../server/src/flags.ts'
import { freePort, until } from '../support/shell.ts'

const names = ['n1', 'n2', 'n3']

function temporary(): string {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-authority-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  return root
}

/** Nobody dials the advertised names, because the clients inside a node use the peer ports. */
async function startNodes(count: number, filesOf: (name: string) => TlsFlags) {
  const root = temporary()
  const bootstrap: { name: string; address: string }[] = []
  for (const name of names.slice(0, count)) bootstrap.push({ name, address: `127.0.0.1:${await freePort()}` })
  const members = bootstrap.map(({ name, address }) => {
    const flags = { ...filesOf(name), peerListen: address, advertise: `${name}.test:7400` }
    const events: NodeEvent[] = []
    const log = (event: NodeEvent): void => void events.push(event)
    const dataDirectory = path.join(root, name)
    const node = createNode({ ...flags, name, dataDirectory, shards: 1, bootstrap, tls: tlsOf(flags), log })
    onTestFinished(() => node.stop())
    const saw = (code: string): NodeEvent[] => events.filter((event) => event.code === code)
    return { name, node, flags, events, saw }
  })
  await Promise.all(members.map(({ node }) => node.start()))
  return members
}

test('a new authority fails no call and interrupts no link, except those of a node that keeps the old one', async () => {
  const root = temporary()
  const at = (...parts: string[]): string => path.join(root, ...parts)
  await makeAuthority(at('certs'), 999)
  for (const name of names) {
    await makeNodeCertificate(at('certs'), name, [`${name}.test`, 'redis.test'], 99)
    cpSync(at('certs'), at(name), { recursive: true })
  }
  const page = readFileSync(
    path.resolve(import.meta.dirname, '../../../../docs/operations/security.md'),
    'utf8',
  )
  const [, typed = 'false'] = /### Replace the authority.*?^```sh\n(.*?)^```$/ms.exec(page) ?? []
  const script = `quorate() { '${process.execPath}' '${binPath}' "$@"; }\n${typed}`
  await promisify(execFile)('bash', ['-ec', script], { cwd: root })

  const members = await startNodes(names.length, (name) => ({
    tlsCert: at(name, `${name}.pem`),
    tlsKey: at(name, `${name}-key.pem`),
    tlsCa: at(name, 'ca.pem'),
  }))
  const explain = (): string => JSON.stringify(members.map(({ events }) => events))
  await until(() => members.every(({ node }) => node.readiness().every(({ ok }) => ok)) || undefined, explain)
  const cache = await connectInternalClient(members[0].node, members[0].flags, null, anyCodec)
  onTestFinished(() => cache.close())
  let count = 0
  const countUntil = async (isDone: () => boolean): Promise<void> => {
    for (const end = performance.now() + 25_000; !isDone() && performance.now() < end; await sleep(10))
      expect(await cache.incr('count')).toBe((count += 1))
    expect(isDone(), explain()).toBe(true)
  }
  const renewed = new Set<PeerTransport>()
  // oxlint-disable-next-line unbound-method -- it is called with its object
  const { renewLinks } = PeerTransport.prototype
  const spy = vi.spyOn(PeerTransport.prototype, 'renewLinks').mockImplementation(function (
    this: PeerTransport,
    done,
  ) {
    renewLinks.call(this, () => {
      done()
      renewed.add(this)
    })
  })
  onTestFinished(() => spy.mockRestore())
  const install = async (some: typeof members, copy: (name: string) => void): Promise<void> => {
    // Reading the credentials reloads the files, as a new connection does.
    const contexts = () =>
      some.map(({ node }) => {
        void node.credentials.clients.context
        return node.credentials.nodes.context
      })
    const before = contexts()
    renewed.clear()
    for (const { name } of some) copy(name)
    await countUntil(() => contexts().every((one) => !before.includes(one)) && renewed.size >= some.length)
  }

  const [kept, dropped] = [members.slice(0, 2), members[2]]
  await install(members, (name) => cpSync(at('both.pem'), at(name, 'ca.pem')))
  await install(kept, (name) => {
    for (const file of [`${name}.pem`, `${name}-key.pem`]) cpSync(at('next', file), at(name, file))
  })
  expect(members.flatMap(({ saw }) => [...saw('certificate_refused'), ...saw('peer_lost')])).toEqual([])
  await install(kept, (name) => cpSync(at('next', 'ca.pem'), at(name, 'ca.pem')))
  await countUntil(
    () => dropped.saw('peer_lost').length === 2 && kept.every(({ saw }) => saw('peer_lost').length > 0),
  )
  for (const { saw } of kept) expect(saw('peer_lost')).toMatchObject([{ name: 'n3' }])
  // The refused handshakes of both sides would keep this one process busy.
  await dropped.node.stop()

  // Files that the node refuses reach neither its ports nor the clients inside it.
  const [{ node, flags, saw }] = kept
  const port = await freePort()
  const redis = await openRedisPort({
    address: `127.0.0.1:${port}`,
    flags: { ...flags, id: 'n1', redisAdvertise: [{ name: 'n1', address: 'redis.test:6379' }] },
    node,
    log: () => {},
  })
  onTestFinished(() => redis.close())
  const { context } = node.credentials.clients
  for (const [lost, left] of [
    ['n1.test', 'redis.test'],
    ['redis.test', 'n1.test'],
  ]) {
    await makeNodeCertificate(at('next'), 'n1', [left], 99)
    cpSync(at('next'), at('n1'), { recursive: true })
    const isRefused = () =>
      saw('certificate_refused').some(({ reason }) => String(reason).includes(`host ${lost}`))
    await countUntil(() => node.credentials.clients.context !== context || isRefused())
    const socket = connect({ host: '127.0.0.1', port, servername: lost, ca: readFileSync(flags.tlsCa) })
    await once(socket, 'secureConnect')
    socket.destroy()
  }
  cpSync(at('certs'), at('n1'), { recursive: true })
  cpSync(at('next', 'ca.pem'), at('n1', 'ca.pem'))
  const late = await connectInternalClient(node, flags, null, anyCodec)
  onTestFinished(() => late.close())
  expect(await late.incr('count')).toBe(count + 1)
}, 120_000)

test('nodes whose CA file holds only an intermediate start, and log why no cluster forms', async () => {
  const root = await createAuthority({ name: 'root', days: 9, pathLength: 1 })
  const middle = await createCertificate(root, { name: 'middle', hosts: [], days: 8, isAuthority: true })
  const own = await createCertificate(middle, {
    name: 'any',
    hosts: ['n1.test'],
    uris: ['quorate:node:*'],
    days: 7,
  })
  const [{ saw, events }] = await startNodes(2, () => ({
    tlsCert: own.cert,
    tlsKey: own.key,
    tlsCa: middle.cert,
  }))
  const waits = await until(
    () => saw('bootstrap_waits')[0],
    () => JSON.stringify(events),
  )
  for (const { reason } of [waits, saw('certificate_unfit')[0]]) {
    expect(reason).toContain('"CN=middle", which is not a root: add its issuer "CN=root"')
    expect(reason).not.toContain('--bootstrap')
  }
})
