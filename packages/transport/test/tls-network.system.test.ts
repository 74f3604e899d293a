// Connections over TLS: who is let in, who is not and why, files that are replaced, and the way from plain connections to TLS.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { connect as connectPlain } from 'node:net'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { type CertificateSpec, createAuthority, createCertificate, type KeyPair } from '@quorate/certificates'
import type { Connection, NetworkListener, Network, TlsOptions } from '@quorate/runtime'
import { afterAll, afterEach, describe, expect, it } from 'vitest'
import { networkConformance } from '../src/conformance.ts'
import { Credentials, createWebSocketNetwork, type NetworkTls, PeerSockets } from '../src/index.ts'
import { RELOAD_MS } from '../src/tls/credentials.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-tls-'))
const authority = await createAuthority({ name: 'test', days: 2 })
const untrustedCa = await createAuthority({ name: 'test', days: 2 })
const loopback = ['localhost', '127.0.0.1']
const certified = (overrides: Partial<CertificateSpec> = {}, by = authority): Promise<KeyPair> =>
  createCertificate(by, { name: 'n1', hosts: loopback, uris: ['quorate:node:n1'], days: 1, ...overrides })
const node = await certified()
const client = await certified({ name: 'web', uris: [] })

const between = (
  kind: NetworkTls['between'],
  files: TlsOptions,
  more: Partial<NetworkTls> = {},
  handshakeTimeoutMs = 1_000,
): Network =>
  createWebSocketNetwork({
    handshakeTimeoutMs,
    tls: { between: kind, credentials: new Credentials(files), ...more },
  })
const ca = authority.cert

for (const kind of ['nodes', 'clients'] as const)
  networkConformance(`the WebSocket network over TLS between ${kind}`, async () => ({
    // A busy machine may need long for a handshake.
    dialler: between(kind, kind === 'nodes' ? { ...node, ca } : { ca }, {}, 60_000),
    acceptor: between(kind, { ...node, ca }, {}, 60_000),
    freeAddress: '127.0.0.1:0',
    deadAddress: '127.0.0.1:1',
    turn: () => new Promise((resolve) => setTimeout(resolve, 1)),
    dispose: () => Promise.resolve(),
  }))

const listeners: NetworkListener[] = []
afterEach(async () => {
  for (const listener of listeners.splice(0)) await listener.close()
})
afterAll(() => rmSync(directory, { recursive: true }))

/** Who was let in, as the accepting side sees them. */
const arrived: Connection[] = []
async function listening(network: Network): Promise<string> {
  arrived.length = 0
  const listener = await network.listen('127.0.0.1:0', (connection) => {
    arrived.push(connection)
    return { frame: () => undefined, closed: () => undefined }
  })
  listeners.push(listener)
  return listener.address
}

/** Resolves with the reason if the connection fails, and with `open` else. */
function tried(network: Network, address: string): Promise<string> {
  return new Promise((resolve) => {
    const connection = network.dial(address, {
      opened: () => {
        resolve('open')
        connection.close()
      },
      frame: () => undefined,
      closed: resolve,
    })
  })
}

describe('the peer port', () => {
  it("each side of a connection learns the node names in the other side's certificate", async () => {
    const both = await certified({
      uris: ['quorate:node:n2', 'quorate:node:*', 'https://n3'],
      hosts: ['a.example'],
    })
    const address = await listening(between('nodes', { ...node, ca }))
    const names = await new Promise((resolve) => {
      const connection = between('nodes', { ...both, ca }).dial(address, {
        opened: () => resolve(connection.nodeNames),
        frame: () => undefined,
        closed: resolve,
      })
    })
    expect([names, arrived[0]?.nodeNames]).toEqual([['n1'], ['n2', '*']])
  })

  const callers: [string, () => Promise<TlsOptions>][] = [
    ['no certificate', async () => ({ ca })],
    [
      'a certificate from another authority with the same name',
      async () => ({ ...(await certified({}, untrustedCa)), ca }),
    ],
    ['an expired certificate', async () => ({ ...(await certified({ days: -0.01 })), ca })],
  ]
  it.each(callers)('the peer port refuses a caller with %s', async (_, files) => {
    const address = await listening(between('nodes', { ...node, ca }))
    expect(await tried(between('nodes', await files()), address)).not.toBe('open')
    expect(arrived).toEqual([])
  })

  it('a caller with a client certificate has no node names', async () => {
    const address = await listening(between('nodes', { ...node, ca }))
    expect(await tried(between('nodes', { ...client, ca }), address)).toBe('open')
    expect(arrived[0]?.nodeNames).toEqual([])
  })

  it('a node refuses a peer port that presents a client certificate', async () => {
    const address = await listening(between('nodes', { ...client, ca }))
    expect(await tried(between('nodes', { ...node, ca }), address)).toContain('names no node')
  })
})

describe('the client port', () => {
  const servers: [string, string, () => Promise<TlsOptions>][] = [
    [
      'names another host',
      "does not match certificate's altnames",
      () => certified({ hosts: ['a.example'] }),
    ],
    ['comes from another authority', 'SIGNATURE', () => certified({}, untrustedCa)],
    ['has expired', 'CERT_HAS_EXPIRED', () => certified({ days: -0.01 })],
  ]
  it.each(servers)('a client refuses a server whose certificate %s', async (_, reason, files) => {
    const address = await listening(between('clients', await files()))
    expect(await tried(between('clients', { ca }), address)).toContain(reason)
    expect(arrived).toEqual([])
  })

  it('the client port receives the token of a caller that has no certificate', async () => {
    const address = await listening(between('clients', node))
    const tls = { between: 'clients', credentials: new Credentials({ ca }) } as const
    expect(await tried(createWebSocketNetwork({ tls, token: () => 'secret' }), address)).toBe('open')
    expect([arrived[0]?.token, arrived[0]?.nodeNames]).toEqual(['secret', undefined])
  })

  it("if only one side speaks TLS, the caller's error says which side that is", async () => {
    const secure = await listening(between('clients', node))
    expect(await tried(createWebSocketNetwork(), secure)).toContain('this port speaks TLS only')
    const plain = await listening(createWebSocketNetwork())
    expect(await tried(between('clients', { ca }), plain)).toContain('does not speak TLS')
  })

  it('a stalled handshake is closed at the handshake timeout, whatever the client sent first', async () => {
    const address = await listening(between('clients', node))
    const port = Number(address.split(':')[1])
    const ended = (first: Uint8Array | null): Promise<string> =>
      new Promise((resolve) => {
        const socket = connectPlain(port, '127.0.0.1', () => first !== null && socket.write(first))
        socket.on('error', () => undefined).on('close', () => resolve('closed'))
        socket.resume()
      })
    const firsts = [null, Uint8Array.of(22), Buffer.from('GET / HTTP/1.1\r\n')]
    expect(await Promise.all(firsts.map(ended))).toEqual(['closed', 'closed', 'closed'])
  })
})

describe('optional TLS', () => {
  it('with optional TLS, a port accepts both kinds of caller, and a failed dial tries the other kind next', async () => {
    const optional = between('nodes', { ...node, ca }, { optional: true })
    const address = await listening(optional)
    expect(await tried(createWebSocketNetwork(), address)).toBe('open')
    expect(await tried(optional, address)).toBe('open')
    expect(arrived.map(({ nodeNames }) => nodeNames)).toEqual([undefined, ['n1']])
    const plain = await listening(createWebSocketNetwork())
    expect(await tried(optional, plain)).toContain('does not speak TLS')
    expect(await tried(optional, plain)).toBe('open')
    // The same node comes back with TLS alone.
    await listeners.pop()?.close()
    const strict = between('nodes', { ...node, ca })
    listeners.push(await strict.listen(plain, () => ({ frame: () => undefined, closed: () => undefined })))
    expect(await tried(optional, plain)).toContain('this port speaks TLS only')
    expect(await tried(optional, plain)).toBe('open')
  })
})

describe('certificate files', () => {
  const file = (name: string): string => path.join(directory, name)
  const write = ({ cert, key }: KeyPair): void => {
    writeFileSync(file('cert.pem'), cert)
    writeFileSync(file('key.pem'), key)
  }
  const files = { cert: file('cert.pem'), key: file('key.pem') }

  it('replaced certificate files are used for the next connection, once the certificate and the key match', async () => {
    const reported: string[] = []
    write(node)
    const callbacks = {
      taken: () => reported.push('taken'),
      refused: (reason: string) => reported.push(reason),
    }
    let now = 0
    const credentials = new Credentials(files, callbacks, {
      monotonicMs: () => now,
      wallMs: () => Date.now(),
    })
    const address = await listening(createWebSocketNetwork({ tls: { credentials, between: 'clients' } }))
    const trusting = (by: KeyPair): Network => between('clients', { ca: by.cert })
    const next = await certified({}, untrustedCa)
    writeFileSync(file('cert.pem'), next.cert)
    now += RELOAD_MS
    expect(await tried(trusting(authority), address)).toBe('open')
    write(next)
    now += RELOAD_MS
    expect(await tried(trusting(untrustedCa), address)).toBe('open')
    expect(reported).toEqual([expect.stringContaining('does not match any certificate'), 'taken'])
  })

  it('certificate files with a byte order mark, UTF-16 and CRLF, as Windows saves them, are accepted', async () => {
    const saved = (text: string): Buffer => Buffer.from(`\uFEFF${text.replaceAll('\n', '\r\n')}`, 'utf16le')
    writeFileSync(file('cert.pem'), saved(node.cert))
    writeFileSync(file('key.pem'), `\uFEFF${node.key.replaceAll('\n', '\r\n')}`)
    writeFileSync(file('ca.pem'), saved(ca))
    const address = await listening(between('clients', files))
    expect(await tried(between('clients', { ca: file('ca.pem') }), address)).toBe('open')
  })

  it('an unusable certificate, key or CA file is refused with a message that names the problem', () => {
    write(node)
    writeFileSync(file('other'), 'n1')
    const wrong: [TlsOptions, string][] = [
      [{ cert: file('missing'), key: files.key }, 'cannot read the certificate: ENOENT'],
      [{ cert: files.cert }, 'a certificate and its private key must be given together'],
      [{ cert: file('other'), key: files.key }, 'other is not a certificate in PEM format'],
      [{ cert: files.key, key: files.key }, 'key.pem contains no readable certificate'],
      [{ cert: files.cert, key: files.cert }, 'cert.pem contains no readable private key'],
      [{ ...files, ca: files.key }, 'key.pem contains no CA certificate'],
      [{ cert: client.cert, key: files.key }, 'does not match any certificate'],
      [{ cert: node.cert + ca.slice(0, -30), key: files.key }, 'the files cannot be used'],
    ]
    for (const [given, message] of wrong) expect(() => new Credentials(given)).toThrow(message)
  })
})

describe('certificates from an outside authority', () => {
  const day = 86_400_000
  const at = (wallMs: number) => ({ monotonicMs: () => 0, wallMs: () => wallMs })
  const judged = (
    files: TlsOptions,
    presentedTo: 'nodes' | 'clients' = 'nodes',
    wallMs: number = Date.now(),
  ): readonly string[] => new Credentials(files, { presentedTo, trusted: ca }, at(wallMs)).objections
  const root = createAuthority({ name: 'root', days: 9, pathLength: 1 })

  it('the certificate check reports a problem exactly if the TLS handshake between nodes would fail', async () => {
    const above = await root
    const middle = await createCertificate(above, { name: 'middle', hosts: [], days: 8, isAuthority: true })
    const signed = await certified({}, middle)
    const whole = { cert: `${signed.cert}${middle.cert}`, key: signed.key }
    const cases: [string, TlsOptions, string | null][] = [
      ['as it should be', { ...node, ca }, null],
      [
        'without clientAuth',
        { ...(await certified({ uses: ['serverAuth'] })), ca },
        'lacks clientAuth: nodes use it as both a server and a client',
      ],
      ['without serverAuth', { ...(await certified({ uses: ['clientAuth'] })), ca }, 'lacks serverAuth'],
      ['without the name of a node', { ...client, ca }, 'URI:quorate:node:n1'],
      ['ended', { ...(await certified({ days: -0.01 })), ca }, 'it expired on '],
      ['of another authority', { ...(await certified({}, untrustedCa)), ca }, 'not signed by a trusted CA'],
      ['with the one between it and its authority', { ...whole, ca: above.cert }, null],
      [
        'with only the intermediate as its authority',
        { ...whole, ca: middle.cert },
        'not a root: add its issuer "CN=root"',
      ],
      [
        'with the root in the wrong file',
        { ...whole, cert: whole.cert + above.cert, ca: middle.cert },
        'not a root',
      ],
      ['as its own authority', { ...node, ca: node.cert }, 'not a root'],
      [
        'with the intermediate and the root as authorities',
        { ...signed, ca: middle.cert + above.cert },
        null,
      ],
      ['without that', { ...signed, ca: above.cert }, 'missing intermediate certificate'],
      [
        'behind those that have signed it',
        { ...whole, cert: `${middle.cert}${signed.cert}`, ca: above.cert },
        null,
      ],
      [
        'that signs others without being an authority',
        { ...(await certified({}, node)), ca: node.cert },
        'is not a CA',
      ],
    ]
    for (const [what, files, objection] of cases) {
      const network = between('nodes', files)
      const isTaken =
        (await tried(network, await listening(network))) === 'open' && arrived[0]?.nodeNames?.length === 1
      const problems = judged(files).join('\n')
      expect([what, isTaken, problems === '']).toEqual([what, objection === null, objection === null])
      expect(problems).toContain(objection ?? '')
    }
  })

  it.each(['dialling', 'accepting'])(
    'the %s side closes only the connections of a dropped authority',
    async (side) => {
      const above = await root
      const middle = await createCertificate(above, { name: 'middle', hosts: [], days: 8, isAuthority: true })
      const signed = await certified({}, middle)
      const all = ca + untrustedCa.cert + above.cert
      const credentials = { context: { ...node, ca: all } }
      const peerSockets = new PeerSockets(credentials)
      const own = createWebSocketNetwork({ tls: { between: 'nodes', credentials, peerSockets } })
      const peers = [node, await certified({}, untrustedCa), { ...signed, cert: signed.cert + middle.cert }]
      const states: string[] = []
      const accepted: Connection[] = []
      for (const [index, files] of peers.entries()) {
        const other = between('nodes', { ...files, ca: all }, {}, 60_000)
        const [from, to] = side === 'dialling' ? [own, other] : [other, own]
        const address = await listening(to)
        await new Promise<void>((opened) => {
          from.dial(address, {
            opened,
            frame: () => (states[index] = 'open'),
            closed: () => (states[index] = 'closed'),
          })
        })
        accepted.push(...arrived)
      }
      credentials.context = { ...node, ca: ca + above.cert }
      peerSockets.closeUntrusted()
      for (const connection of accepted) connection.send(Uint8Array.of(1))
      await expect.poll(() => states, { timeout: 5_000 }).toEqual(['open', 'closed', 'open'])
      for (const connection of accepted) connection.close()
    },
  )

  it('a certificate for clients must list a host, and matchesHost accepts only the listed hosts', async () => {
    const files = { cert: node.cert, key: node.key }
    expect(judged(files, 'clients')).toEqual([])
    expect(judged(await certified({ hosts: [] }), 'clients')).toEqual([
      expect.stringContaining('common name is not used'),
    ])
    // Who signs for clients alone may be known to them alone.
    expect(new Credentials(files, { presentedTo: 'clients' }).objections).toEqual([])
    const credentials = new Credentials(files)
    expect(['127.0.0.1', 'localhost', '10.0.0.1', 'n1'].map((host) => credentials.matchesHost(host))).toEqual(
      [true, true, false, false],
    )
  })

  it('the certificate for clients follows an authority that was renewed with the same key', () => {
    const trusted = path.join(directory, 'renewed-ca.pem')
    writeFileSync(trusted, ca)
    let now = 0
    const clock = { monotonicMs: () => now, wallMs: () => Date.now() }
    const credentials = new Credentials(node, { presentedTo: 'clients', trusted }, clock)
    const { context } = credentials
    expect(credentials.authorityDaysLeft).toBe(1)
    // Nobody verifies the signature of a trusted CA, so a later year in its second date is enough.
    const der = new X509Certificate(ca).raw
      .toString('latin1')
      .replace(/(\d{12}Z..)\d\d/s, (_, kept) => `${kept}49`)
    writeFileSync(trusted, new X509Certificate(Buffer.from(der, 'latin1')).toString())
    now += RELOAD_MS
    expect(credentials.context).toBe(context)
    expect(credentials.authorityDaysLeft).toBeGreaterThan(365)
  })

  it('a certificate is reported as unusable once its authority has expired', async () => {
    const short = await createAuthority({ name: 'short', days: 3 })
    const long = await certified({ days: 30 }, short)
    const credentials = new Credentials({ ...long, ca: short.cert }, { presentedTo: 'nodes' })
    expect([credentials.daysLeft, credentials.authorityDaysLeft]).toEqual([29, 2])
    expect(judged({ ...long, ca: short.cert }, 'nodes', Date.now() + 4 * day)).toEqual([
      expect.stringMatching(/"CN=short".* expired on /),
    ])
    expect(judged({ ...long, ca: short.cert }, 'nodes', Date.now() - day)).toContainEqual(
      expect.stringContaining('check the clocks'),
    )
  })

  it("both sides report the reason when a node's certificate is rejected", async () => {
    const reasons: string[] = []
    const failed = ({ reason }: { readonly reason: string }): void => void reasons.push(reason)
    const address = await listening(between('nodes', { ...node, ca }, { failed }))
    const unfit = between('nodes', { ...(await certified({ uses: ['serverAuth'] })), ca })
    expect(await tried(unfit, address)).toContain('the peer may have rejected the certificate of this node')
    expect(reasons).toEqual([expect.stringContaining('lacks clientAuth')])
    await tried(between('nodes', { ca }), address)
    expect(reasons[1]).toBe('peer did not return a certificate')
  })

  it('a reload keeps the working certificate if the new certificate is unusable', async () => {
    const reported: string[] = []
    const file = (name: string): string => path.join(directory, name)
    const write = ({ cert, key }: KeyPair): void => {
      writeFileSync(file('own.pem'), cert)
      writeFileSync(file('own-key.pem'), key)
    }
    write(node)
    let now = 0
    const use = {
      presentedTo: 'nodes',
      taken: () => void reported.push('taken'),
      refused: (reason: string) => void reported.push(reason),
    } as const
    const files = { cert: file('own.pem'), key: file('own-key.pem'), ca }
    const credentials = new Credentials(files, use, { monotonicMs: () => now, wallMs: () => Date.now() })
    const before = credentials.context
    write(await certified({ uses: ['serverAuth'] }))
    now += RELOAD_MS
    expect(credentials.context).toBe(before)
    write(await certified())
    now += RELOAD_MS
    expect(credentials.context).not.toBe(before)
    expect(reported).toEqual([expect.stringContaining('lacks clientAuth'), 'taken'])
  })

  it('a CA certificate is accepted in DER form, as Windows exports it', async () => {
    const der = new X509Certificate(ca).raw
    writeFileSync(path.join(directory, 'ca.cer'), der)
    const address = await listening(between('clients', node))
    expect(await tried(between('clients', { ca: path.join(directory, 'ca.cer') }), address)).toBe('open')
  })
})
