// Nodes that cannot reach the addresses that they advertise, as in containers with published ports.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { createNode } from '@quorate/node'
import { expect, onTestFinished, test } from 'vitest'
import { anyCodec } from '../../../inspection/src/entries/any-codec.ts'
import { connectFromHere } from '../../../cli/src/connection/container-client.ts'
import { connectInternalClient } from '../../src/internal-client/internal-client.ts'
import { tlsOf } from '../../src/flags.ts'
import { freePort, until } from '../../../cli/test/support/shell.ts'

const ADMIN = 'a'.repeat(40)

async function startNodes(isSecure: boolean) {
  const root = mkdtempSync(path.join(tmpdir(), 'quorate-advertised-'))
  onTestFinished(() => rmSync(root, { recursive: true }))
  const file = (name: string, text: string): string => {
    writeFileSync(path.join(root, name), text)
    return path.join(root, name)
  }
  const authority = await createAuthority({ name: 'test', days: 2 })
  const members = []
  for (const name of ['n1', 'n2']) {
    const { cert, key } = await createCertificate(authority, {
      name,
      hosts: ['outside.example'],
      uris: [`quorate:node:${name}`],
      days: 1,
    })
    const files = {
      tlsCert: file(name, cert),
      tlsKey: file(`${name}.key`, key),
      tlsCa: file('ca', authority.cert),
    }
    const [listen, peerListen] = [`127.0.0.1:${await freePort()}`, `127.0.0.1:${await freePort()}`]
    members.push({ name, listen, peerListen, ...(isSecure && files) })
  }
  const bootstrap = members.map(({ name, peerListen }) => ({ name, address: peerListen }))
  // The address of n1 leads nowhere, and that of n2 leads to n1.
  const advertised = [`127.0.0.1:${await freePort()}`, members[0].listen]
  const nodes = members.map((member, at) => {
    const flags = { ...member, advertise: advertised[at] }
    const security = isSecure && { tls: tlsOf(flags), tokens: { admin: ADMIN } }
    const node = createNode({
      ...flags,
      dataDirectory: path.join(root, `data${at}`),
      shards: 1,
      bootstrap,
      ...security,
    })
    onTestFinished(() => node.stop())
    return { node, flags }
  })
  await Promise.all(nodes.map(({ node }) => node.start()))
  const isReady = () => nodes.every(({ node }) => node.readiness().every(({ ok }) => ok)) || undefined
  await until(isReady, () => JSON.stringify(nodes.map(({ node }) => node.readiness())))
  return nodes
}

test.each([false, true])(
  'ports and commands beside a node reach every node; with TLS and tokens: %s',
  async (isSecure) => {
    const nodes = await startNodes(isSecure)
    const { flags } = nodes[1]
    const environment = {
      QUORATE_ADVERTISE: flags.advertise,
      QUORATE_LISTEN: flags.listen,
      QUORATE_PEER_LISTEN: flags.peerListen,
      ...(isSecure && {
        QUORATE_TLS_CERT: flags.tlsCert,
        QUORATE_TLS_KEY: flags.tlsKey,
        QUORATE_TLS_CA: flags.tlsCa,
      }),
    }
    const access = isSecure ? { tls: { ca: flags.tlsCa }, token: ADMIN } : {}
    const command = await connectFromHere(environment, [flags.listen], { ...access, timeout: 30_000 })
    onTestFinished(() => command.close())
    const reports = await command.status()
    expect(reports.map(({ name, status }) => `${name} ${String(status?.['id'])}`).toSorted()).toEqual([
      'n1 n1',
      'n2 n2',
    ])

    // `quorate recover` asks the other nodes for their maps, and must not depend on the node beside it.
    const other = command.shardMap().nodes.filter(({ name }) => name === 'n1')
    const stopped = { ...environment, QUORATE_PEER_LISTEN: `127.0.0.1:${await freePort()}` }
    const asking = await connectFromHere(stopped, [other[0].clientAddress], { ...access, members: other })
    onTestFinished(() => asking.close())
    expect(asking.shardMap().nodes).toHaveLength(2)

    const token = isSecure
      ? await command.admin.createToken('web', { rights: ['read', 'write'], prefixes: ['key'] })
      : null
    for (const one of nodes) {
      const cache = await connectInternalClient(one.node, one.flags, token, anyCodec)
      onTestFinished(() => cache.close())
      await cache.set('key', one.flags.name, { timeout: 30_000 })
      expect(await cache.get('key')).toBe(one.flags.name)
      const outsidePrefix = await cache.set('other', 1).then(
        () => 'accepted',
        ({ code }) => code,
      )
      const withoutToken = await connectInternalClient(one.node, one.flags, null, anyCodec).then(
        (anonymous) => anonymous.close().then(() => 'accepted'),
        ({ code }) => code,
      )
      for (const outcome of [outsidePrefix, withoutToken])
        expect(outcome).toBe(isSecure ? 'NOT_ALLOWED' : 'accepted')
    }
  },
)
