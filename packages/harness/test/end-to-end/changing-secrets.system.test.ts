// Each promise about revoking and renewing, at every port of one `quorate serve` (docs/operations/security.md, "Changing secrets").
// The rows run in order, and each begins with the secrets that the row before has left. Links between nodes need a cluster, which
// cli/test/docs/new-authority.system.test.ts has.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createAuthority, createCertificate, type KeyPair } from '@quorate/certificates'
import { type Cache, connect } from '@quorate/client'
import type { NodeEvent } from '@quorate/node'
import { afterAll, beforeAll, expect, it, vi } from 'vitest'
import { RELOAD_MS } from '../../../transport/src/tls/credentials.ts'
import { QuorateCluster } from '../../src/real/store/quorate-cluster.ts'
import {
  type Caller,
  certificateAt,
  dialOperator,
  dialQuorate,
  dialRedis,
  type Secrets,
} from '../support/secure-callers.ts'

const dials = {
  client: dialQuorate('clients'),
  peer: dialQuorate('nodes'),
  redis: dialRedis,
  'redis-cluster': dialRedis,
  http: dialOperator,
}
type Port = keyof typeof dials
/** One outcome for `all` ports, and its exceptions. A failed TLS handshake counts as `closed`. */
type Outcomes<Outcome> = { readonly all: Outcome } & Partial<Record<Port, Outcome>>
type Answers = Outcomes<'served' | 'refused' | 'closed'>

interface Row {
  readonly promise: string
  /** Resolves with the secrets that callers use from now on. New connections with those must be served. */
  readonly change: () => Promise<Partial<Secrets> | void>
  /** The certificate that new connections get. Default: the one in the file. */
  readonly shown?: Outcomes<'file' | 'previous'>
  /** The connections from before the change. */
  readonly open: Answers
  /** How soon `open` must hold, if the manual promises a time. */
  readonly withinMs?: number
  /** New connections with the secrets from before the change. */
  readonly fresh: Answers
}

const [served, refused, closed] = [{ all: 'served' }, { all: 'refused' }, { all: 'closed' }] as const
const oldAuthority = await createAuthority({ name: 'old', days: 2 })
const newAuthority = await createAuthority({ name: 'new', days: 2 })

const rows: readonly Row[] = [
  {
    promise: 'a renewed certificate is loaded without a restart',
    change: async () => install(await issue(oldAuthority)),
    open: served,
    fresh: served,
  },
  {
    promise: 'a certificate without its key is not loaded',
    change: async () => installRefused({ ...(await issue(oldAuthority)), key: secrets.own.key }),
    shown: { all: 'previous' },
    open: served,
    fresh: served,
  },
  {
    promise: 'a certificate of an unknown authority is not loaded',
    change: async () => installRefused(await issue(newAuthority)),
    shown: { all: 'previous' },
    open: served,
    fresh: served,
  },
  {
    promise: 'a certificate without the advertised host is not shown to clients',
    change: async () => installRefused(await issue(oldAuthority, { hosts: ['elsewhere.test'] })),
    shown: { all: 'previous', peer: 'file' },
    open: served,
    fresh: served,
  },
  {
    promise: 'an expired certificate keeps its open connections',
    change: expire,
    open: served,
    fresh: closed,
  },
  {
    promise: 'an expired certificate is renewed without a restart',
    change: async () => install(await issue(oldAuthority)),
    open: served,
    fresh: served,
  },
  {
    promise: 'a certificate of a second authority serves the callers that trust both',
    change: async () => {
      const ca = `${oldAuthority.cert}\n${newAuthority.cert}`
      install({ ca, ...(await issue(newAuthority)) })
      return { ca }
    },
    open: served,
    fresh: closed,
  },
  {
    promise: 'removing an authority refuses its nodes, and closes no connection of a client',
    change: async () => {
      await untilLogged('certificate_taken', 'nodes', () => install({ ca: newAuthority.cert }))
      return { ca: newAuthority.cert, own: await issue(newAuthority, { uris: ['quorate:node:n2'] }) }
    },
    open: served,
    fresh: { ...served, peer: 'closed' },
  },
  {
    promise: 'a new token works at once, beside the old one',
    change: async () => ({ token: await createToken('second') }),
    open: served,
    fresh: served,
  },
  {
    promise: 'revoking a token leaves the others alone',
    change: async () => void (await asAdmin((admin) => admin.revokeToken('first'))),
    open: served,
    fresh: served,
  },
  {
    promise: 'a revoked token loses its connections, and opens no new one',
    change: async () => {
      await asAdmin((admin) => admin.revokeToken('second'))
      return { token: adminToken() }
    },
    // HTTP sends the token with each request.
    open: { ...closed, http: 'refused' },
    withinMs: 1_000,
    fresh: refused,
  },
  {
    promise: 'a restart replaces a deleted admin-token, and keeps the other tokens',
    change: async () => {
      const token = await createToken('third')
      await machine.stop()
      rmSync(file('data/admin-token'))
      await start()
      return { token }
    },
    open: closed,
    fresh: refused,
  },
]

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-secrets-'))
const file = (name: string): string => path.join(directory, name)
const extraPorts = ['redis', 'redis-cluster', 'http']
const cluster = await QuorateCluster.open({
  nodes: 1,
  shards: 1,
  directory: file('lab'),
  extraPorts,
  nodeArguments: ['--require', file('clock.cjs')],
  flags: (own) => ({
    ...Object.fromEntries(extraPorts.map((port) => [port, own.address(port).listen])),
    ...Object.fromEntries(['cert', 'key', 'ca'].map((name) => [`tls-${name}`, file(`${name}.pem`)])),
    data: file('data'),
    tokens: true,
  }),
})
const machine = cluster.machine('n1')
const patiently = { timeout: 20_000, interval: 100 }
/** Advances the node's monotonic clock on a signal, so that no row waits for the next look at the files. */
const CLOCK = `const now = performance.now.bind(performance)
let skippedMs = 0
performance.now = () => now() + skippedMs
process.on('SIGWINCH', () => (skippedMs += ${RELOAD_MS}))`

let secrets: Secrets = {
  token: '',
  ca: oldAuthority.cert,
  own: await issue(oldAuthority, { uris: ['quorate:node:n2'] }),
}
let callers: Record<Port, Caller>
const dialled: Caller[] = []
const usedTokens = new Set<string>()

beforeAll(async () => {
  const { cert, key } = await issue(oldAuthority)
  const files = { 'clock.cjs': CLOCK, 'ca.pem': secrets.ca, 'cert.pem': cert, 'key.pem': key }
  for (const [name, text] of Object.entries(files)) writeFileSync(file(name), text)
  await start()
  await switchTo({ token: await createToken('first') })
})
afterAll(async () => {
  for (const caller of dialled) caller.close()
  await cluster.kill()
  rmSync(directory, { recursive: true, force: true })
})

it.each(rows.map((row) => [row.promise, row] as const))(
  '%s',
  async (_, { change, shown = { all: 'file' }, open, withinMs = patiently.timeout, fresh }) => {
    const previous = await shownCertificates()
    const next = await change()
    const inFile = new X509Certificate(readFileSync(file('cert.pem'))).serialNumber
    const wanted = await atEachPort((port) =>
      (shown[port] ?? shown.all) === 'file' ? inFile : previous[port],
    )
    await expect.poll(shownCertificates, patiently).toEqual(wanted)
    await expect.poll(() => answersOf(callers), { timeout: withinMs }).toEqual(await expand(open))
    expect(await answersOf(await dialAll()), 'new connections').toEqual(await expand(fresh))
    if (next !== undefined) await switchTo(next)
  },
)

it('the audit log names the revoked tokens of Redis clients, and holds no secret', () => {
  const atRedis = logged('access_refused').filter(({ port }) => port === 'redis')
  expect(new Set(atRedis.map(({ by }) => by))).toEqual(new Set(['first', 'second', null]))
  const log = readFileSync(machine.logFile, 'utf8')
  for (const secret of [...usedTokens, '"hash"', 'PRIVATE KEY']) expect(log).not.toContain(secret)
})

async function atEachPort<Value>(find: (port: Port) => Value | Promise<Value>): Promise<Record<Port, Value>> {
  const ports = Object.keys(dials) as Port[]
  return Object.fromEntries(await Promise.all(ports.map(async (port) => [port, await find(port)])))
}

const expand = (answers: Answers) => atEachPort((port) => answers[port] ?? answers.all)
const answersOf = (all: Record<Port, Caller>) => atEachPort((port) => all[port].ask())
const shownCertificates = () => atEachPort((port) => certificateAt(machine.address(port).listen, secrets.own))

async function dialAll(): Promise<Record<Port, Caller>> {
  const all = await atEachPort((port) => dials[port](machine.address(port).listen, secrets))
  dialled.push(...Object.values(all))
  return all
}

async function switchTo(next: Partial<Secrets>): Promise<void> {
  secrets = { ...secrets, ...next }
  usedTokens.add(secrets.token)
  callers = await dialAll()
  expect(await answersOf(callers), 'new secrets').toEqual(await expand(served))
}

function issue(
  authority: KeyPair,
  changes: Partial<Parameters<typeof createCertificate>[1]> = {},
): Promise<KeyPair> {
  return createCertificate(authority, {
    name: 'node',
    hosts: ['127.0.0.1'],
    uris: ['quorate:node:n1'],
    days: 1,
    ...changes,
  })
}

function install(files: Partial<KeyPair & { ca: string }>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(file(`${name}.pem`), text)
  process.kill(machine.pid ?? expect.unreachable(), 'SIGWINCH')
}

/** Opens connections, which make the node read its files, until it has logged a change that leaves the shown certificate as it is. */
async function untilLogged(code: string, between: string, change: () => void): Promise<void> {
  const count = (): number => logged(code).filter((event) => event['between'] === between).length
  const before = count()
  change()
  await expect.poll(() => shownCertificates().then(count), patiently).toBeGreaterThan(before)
}

const installRefused = (pair: KeyPair) => untilLogged('certificate_refused', 'clients', () => install(pair))

/** Installs a certificate for two seconds at most. A slow node finds it expired already and refuses it, and then gets another. */
async function expire(): Promise<void> {
  await vi.waitFor(async () => {
    const pair = await issue(oldAuthority, { days: 2 / 86_400 })
    const certificate = new X509Certificate(pair.cert)
    install(pair)
    const wanted = await atEachPort(() => certificate.serialNumber)
    await expect.poll(shownCertificates, { timeout: 2_000 }).toEqual(wanted)
    // A certificate is still valid during the second that it names.
    await expect.poll(Date.now, patiently).toBeGreaterThan(Date.parse(certificate.validTo) + 1_000)
  }, patiently)
}

const adminToken = (): string => readFileSync(file('data/admin-token'), 'utf8').trim()

async function asAdmin<Value>(work: (admin: Cache['admin']) => Promise<Value>): Promise<Value> {
  const cache = await connect(cluster.endpoints, {
    tls: { ca: secrets.ca },
    token: adminToken(),
    timeout: 20_000,
  })
  try {
    return await work(cache.admin)
  } finally {
    await cache.close()
  }
}

const createToken = (name: string) => asAdmin((admin) => admin.createToken(name, { rights: ['read'] }))

async function start(): Promise<void> {
  machine.start()
  await vi.waitFor(() => asAdmin((admin) => admin.view()), { timeout: 60_000 })
}

function logged(code: string): NodeEvent[] {
  const lines = readFileSync(machine.logFile, 'utf8').split('\n').slice(0, -1)
  return lines.filter((line) => line.includes(`"code":"${code}"`)).map((line) => JSON.parse(line))
}
