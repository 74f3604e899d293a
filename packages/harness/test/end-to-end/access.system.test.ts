// Each kind of caller makes each kind of request, on real nodes with TLS and tokens; and a cluster is closed and opened while clients write.
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createAuthority, createCertificate, type KeyPair } from '@quorate/certificates'
import { type Cache, connect, type ConnectOptions, type Grant, type QuorateError } from '@quorate/client'
import { createNode, type NodeEvent, type NodeOptions, type QuorateNode } from '@quorate/node'
import { decodeServerFrame, encodeClientFrame, encodeSection, PROTOCOL_VERSION } from '@quorate/protocol'
import { createWebSocketNetwork, Credentials } from '@quorate/transport'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { freePorts } from '../../src/real/processes/free-ports.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-access-'))
const authority = await createAuthority({ name: 'test', days: 2 })
const certified = (node: string, by: KeyPair = authority, days = 1): Promise<KeyPair> =>
  createCertificate(by, { name: node, hosts: ['127.0.0.1'], uris: [`quorate:node:${node}`], days })
const ca = authority.cert

const nodes: QuorateNode[] = []
const events: NodeEvent[] = []
async function started(name: string, options: Partial<NodeOptions>): Promise<QuorateNode> {
  const log = (event: NodeEvent): void => void events.push({ node: name, ...event })
  const node = createNode({ name, dataDirectory: path.join(directory, name), shards: 2, log, ...options })
  nodes.push(node)
  await node.start()
  return node
}
afterEach(async () => {
  await Promise.all(nodes.splice(0).map((node) => node.stop()))
  events.length = 0
  rmSync(directory, { recursive: true, force: true })
})
afterAll(() => rmSync(directory, { recursive: true, force: true }))

async function all(entries: AsyncIterable<unknown>): Promise<unknown[]> {
  const seen = []
  for await (const entry of entries) seen.push(entry)
  return seen
}

/** Writes a key under the names of all sessions that there may be. Returns the code of each refusal, and `answers` where one was executed. */
async function guessSessions(node: QuorateNode, token: string, key: string): Promise<string[]> {
  const tls = { credentials: new Credentials({ ca }), between: 'clients' } as const
  const network = createWebSocketNetwork({ tls, token: () => token })
  const seen: string[] = []
  const sections = [1, 2].flatMap((group) =>
    Array.from({ length: 50 }, (_, version) => {
      const command = {
        sequence: 1,
        notAfter: Date.now() + 10_000,
        key: Buffer.from(key),
        op: 'del',
      } as const
      const commands = [{ ...command, condition: { type: 'always' } as const }]
      const session = { group, version: version + 1 }
      return { group, section: encodeSection({ kind: 'commands', group, session, ackedUpTo: 0, commands }) }
    }),
  )
  await new Promise<void>((resolve, reject) => {
    const connection = network.dial(node.clientAddress, {
      opened: () => {
        const versions = { protocolMin: PROTOCOL_VERSION, protocolMax: PROTOCOL_VERSION }
        connection.send(encodeClientFrame({ type: 'hello', ...versions, clusterId: null, features: 0 }))
        const requests = sections.map((one, requestId) => ({ type: 'write' as const, requestId, ...one }))
        connection.send(encodeClientFrame({ type: 'requests', mapEpoch: 1, requests }))
      },
      frame: (bytes) => {
        const frame = decodeServerFrame(bytes)
        if (frame.type !== 'replies') return
        for (const reply of frame.replies) seen.push('code' in reply ? reply.code : reply.type)
        if (seen.length === sections.length) resolve()
      },
      closed: (reason) => reject(new Error(reason)),
    })
  })
  return seen
}

describe('a cluster with TLS and tokens', () => {
  /** What callers may want, each as the client offers it. */
  const requests: Record<string, (cache: Cache) => Promise<unknown>> = {
    get: (cache) => cache.get('web:1'),
    'get other': (cache) => cache.get('other'),
    'get both': (cache) => Promise.all([cache.get('web:1'), cache.get('other')]),
    stale: (cache) => cache.get('other', { consistency: 'stale' }),
    scan: (cache) => all(cache.scan('web:')),
    'scan all': (cache) => all(cache.scan('')),
    set: (cache) => cache.set('web:1', 1),
    'set other': (cache) => cache.set('other', 1),
    incr: (cache) => cache.incr('web:count'),
    del: (cache) => cache.del('other'),
    health: (cache) => cache.health(),
    view: (cache) => cache.admin.view(),
    grant: (cache) => cache.admin.createToken(`t${Math.random()}`, { rights: ['read'] }),
  }
  const grants: Record<string, Grant> = {
    reader: { rights: ['read'] },
    writer: { rights: ['write'] },
    'reader of web:': { rights: ['read'], prefixes: ['web:'] },
    'writer of web:': { rights: ['write'], prefixes: ['no:', 'web:'] },
    program: { rights: ['read', 'write'], prefixes: ['web:'] },
    admin: { rights: ['admin'] },
    root: { rights: ['read', 'write', 'admin'] },
  }
  /** `+`: done; `-`: refused as NOT_ALLOWED. In the order of `requests`. */
  const table: Record<string, string> = {
    reader: '+++++ +---- +--',
    writer: '----- -++++ +--',
    'reader of web:': '+---+ ----- +--',
    'writer of web:': '----- -+-+- +--',
    program: '+---+ -+-+- +--',
    admin: '----- ----- +++',
    root: '+++++ +++++ +++',
  }

  const closed = async (name = 'n1', more: Partial<NodeOptions> = {}): Promise<QuorateNode> =>
    started(name, { tls: { ...(await certified(name)), ca }, tokens: { admin: 'first' }, ...more })
  const opened = (node: QuorateNode, token?: string, more: ConnectOptions = {}): Promise<Cache> =>
    connect(node.endpoint, { tls: { ca }, ...(token === undefined ? {} : { token }), ...more })

  it('each caller may do exactly what its token permits, even with other requests in flight', async () => {
    const node = await closed()
    const first = await opened(node, 'first')
    const seen: Record<string, string> = {}
    for (const [caller, grant] of Object.entries(grants)) {
      const cache = await opened(node, await first.admin.createToken(caller.replaceAll(/\W/g, '-'), grant))
      const outcomes = await Promise.all(
        Object.values(requests).map((request) =>
          request(cache).then(
            () => '+',
            (error: QuorateError) => (error.code === 'NOT_ALLOWED' ? '-' : error.message),
          ),
        ),
      )
      seen[caller] = outcomes.join('').replace(/^(.{5})(.{5})/, '$1 $2 ')
      await cache.close()
    }
    expect(seen).toEqual(table)
    await first.close()
  })

  it('the client accepts a token with the byte-order mark and line ending of its file', async () => {
    const node = await closed()
    for (const token of ['first\n', '\uFEFFfirst\r\n']) {
      const cache = await opened(node, token)
      expect((await cache.admin.view()).nodes).toHaveLength(1)
      await cache.close()
    }
  })

  it('a client of a lost cluster gets WRONG_CLUSTER from the new cluster, although its token is unknown there', async () => {
    const lost = await closed()
    const first = await opened(lost, 'first')
    const cache = await opened(lost, await first.admin.createToken('web', { rights: ['read'] }))
    await first.close()
    const replaced = new Promise((resolve) => cache.on('replaced', ({ error }) => resolve(error.code)))
    const watch = cache.watch({ key: 'flag' })
    await watch.ready
    const listen = lost.clientAddress
    await lost.stop()
    rmSync(directory, { recursive: true })
    await closed('n1', { listen })
    await expect(watch.next()).rejects.toMatchObject({ code: 'WRONG_CLUSTER' })
    expect(await replaced).toBe('WRONG_CLUSTER')
    await cache.close()
  })

  it('a client cannot use a session that another token opened', async () => {
    const node = await closed()
    const first = await opened(node, 'first')
    const tokens = ['owner', 'thief'].map((name) =>
      first.admin.createToken(name, { rights: ['write'], prefixes: [name] }),
    )
    const [owner = '', thief = ''] = await Promise.all(tokens)
    const cache = await opened(node, owner)
    await cache.set('owner', 1)
    const codes = await guessSessions(node, thief, 'thief')
    expect(new Set(codes)).toEqual(new Set(['SESSION_EXPIRED']))
    await cache.set('owner', 2)
    const reader = await opened(node, await first.admin.createToken('reader', { rights: ['read'] }))
    expect(await reader.get('owner')).toBe(2)
    await Promise.all([cache, first, reader].map((one) => one.close()))
  })

  it('connecting fails with a clear error if the client trusts another CA or does not use TLS', async () => {
    const node = await closed()
    const untrustedAuthority = await createAuthority({ name: 'test', days: 1 })
    const plain = node.endpoint.replace('quorates', 'quorate')
    await expect(
      opened(node, 'first', { tls: { ca: untrustedAuthority.cert }, timeout: 500 }),
    ).rejects.toThrow('SIGNATURE')
    await expect(connect(plain, { token: 'first', timeout: 500 })).rejects.toThrow('speaks TLS only')
  })

  it('a node cannot join with a certificate that was issued for another node', async () => {
    const node = await closed()
    const join = [node.peerAddress]
    await closed('n2', { join, tls: { ...(await certified('n9')), ca } })
    const refused = (): NodeEvent | undefined => events.find(({ code }) => code === 'peer_unproved')
    await expect.poll(refused).toMatchObject({ node: 'n1', name: 'n2', certificateOf: ['n9'] })
    const names = (): string[] => node.status().nodes.map(({ name }) => name)
    expect(names()).toEqual(['n1'])
    await closed('n3', { join })
    await expect.poll(names, { timeout: 10_000 }).toEqual(['n1', 'n3'])
  })
})

it('a cluster switches to TLS and back node by node, without losing a write of its clients', async () => {
  const names = ['n1', 'n2', 'n3']
  const ports = await freePorts(6)
  const address = (at: number): string => `127.0.0.1:${ports[at]}`
  const bootstrap = names.map((name, at) => ({ name, address: address(at) }))
  const running = new Map<number, QuorateNode>()
  const start = async (at: number, tls: 'plain' | 'optional' | 'strict'): Promise<void> => {
    const name = `n${at + 1}`
    const secure =
      tls === 'plain' ? {} : { tls: { ...(await certified(name)), ca, optional: tls === 'optional' } }
    const place = { listen: address(at + 3), peerListen: address(at), bootstrap, tokens: { admin: 'first' } }
    running.set(at, await started(name, { ...place, ...secure }))
  }
  const all3 = [0, 1, 2]
  const endpoints = all3.map((at) => address(at + 3))
  await Promise.all(all3.map((at) => start(at, 'plain')))
  const first = await connect(endpoints, { token: 'first' })
  const token = await first.admin.createToken('writer', { rights: ['read', 'write'] })
  await first.close()

  let written = 0
  const failures: unknown[] = []
  const writer = async (options: ConnectOptions): Promise<() => Promise<void>> => {
    const cache = await connect(endpoints, { ...options, token })
    const over = new AbortController()
    const lanes = Array.from({ length: 8 }, async (_, lane) => {
      while (!over.signal.aborted)
        await cache.incr(`count:${lane}`).then(
          () => (written += 1),
          (error: unknown) => failures.push(error),
        )
    })
    return async () => {
      over.abort()
      await Promise.all(lanes)
      await cache.close()
    }
  }
  let stop = await writer({})
  const change = async (tls: 'plain' | 'optional' | 'strict'): Promise<void> => {
    for (const at of all3) {
      await running.get(at)?.stop()
      await start(at, tls)
      // The next one stops when this one does its part again.
      await expect
        .poll(
          () =>
            running
              .get(at)
              ?.readiness()
              .every(({ ok }) => ok),
          { timeout: 20_000 },
        )
        .toBe(true)
    }
  }
  for (const [from, to, tls] of [
    ['optional', 'strict', { tls: { ca } }],
    ['optional', 'plain', {}],
  ] as const) {
    await change(from)
    const next = await writer(tls)
    await stop()
    stop = next
    await change(to)
  }
  await stop()
  expect(failures).toEqual([])
  const cache = await connect(endpoints, { token })
  const counts = await Promise.all(Array.from({ length: 8 }, (_, lane) => cache.get(`count:${lane}`)))
  expect(counts.reduce((sum: number, count) => sum + Number(count), 0)).toBe(written)
  await cache.close()
})
