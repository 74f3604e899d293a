// A command that a real node turns away names the flag to add or to remove. The hints match texts of Node, OpenSSL and the nodes.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createNode } from '@quorate/node'
import { afterAll, beforeAll, test } from 'vitest'
import { binPath } from '../../src/bin-path.ts'
import { makeAuthority, makeNodeCertificate } from '../../src/certificate/files.ts'
import { freePort, quorate, type Running, start, until } from '../support/shell.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-hints-'))
const file = (name: string): string => path.join(directory, name)
const local = async (): Promise<string> => `127.0.0.1:${await freePort()}`
const [secure, peer, http, down] = [await local(), await local(), await local(), await local()]
const [plainAddress, plainPeer] = [await local(), await local()]
const plain = createNode({
  name: 'n1',
  dataDirectory: file('plain'),
  shards: 1,
  listen: plainAddress,
  peerListen: plainPeer,
})
const ca = ['--tls-ca', file('ca.pem')]
const token = ['--token-file', file('secure/admin-token')]
let server: Running

beforeAll(async () => {
  await Promise.all([makeAuthority(directory, 2), makeAuthority(file('other'), 2), plain.start()])
  await makeNodeCertificate(directory, 'n1', [], 1)
  writeFileSync(file('wrong'), 'wrong')
  const node = ['--id', 'n1', '--data', file('secure'), '--shards', '1', '--bootstrap', `n1=${peer}`]
  const ports = ['--listen', secure, '--peer-listen', peer, '--http', http]
  const secured = [...ca, '--tls-cert', file('n1.pem'), '--tls-key', file('n1-key.pem'), '--tokens']
  server = start([process.execPath, binPath, 'serve', ...node, ...ports, ...secured])
  await until(
    () => server.err().includes('"listening"') || undefined,
    () => server.err(),
  )
})

afterAll(async () => {
  server.child.kill()
  await Promise.all([server.exit, plain.stop()])
  rmSync(directory, { recursive: true, force: true })
})

const get = (endpoints: string): string[] => ['get', 'k', '--endpoints', endpoints]

test.concurrent.for<[string, string[], RegExp]>([
  ['no CA is given, and another node is down', get(`${secure},${down}`), /the node uses TLS.*--tls-ca/],
  ['quorates:// without a CA', get(`quorates://${secure}`), /CA is not trusted.*--tls-ca/],
  ['the wrong CA', [...get(secure), '--tls-ca', file('other/ca.pem')], /a different CA.*--tls-ca/],
  ['a missing CA file', [...get(secure), '--tls-ca', file('none')], /--tls-ca.*must point to/],
  ['a CA for a node without TLS', [...get(plainAddress), ...ca], /omit --tls-ca/],
  ['no token', [...get(secure), ...ca], /pass a token with --token-file \(or QUORATE_TOKEN\)/],
  ['a wrong token', [...get(secure), ...ca, '--token-file', file('wrong')], /check that --token-file/],
  ['a token without TLS', [...get('cache.invalid'), ...token], /--tls-ca.*QUORATE_INSECURE_NETWORK/],
  ['the peer port', get(plainPeer), /peer port; --endpoints/],
  ['a token without a CA, at the operator port', ['events', '--node', http, ...token], /--tls-ca/],
  ['no token, for the health of one node', ['health', '--node', secure, ...ca], /--token-file/],
])('the hint for a failed connection names the flag to use: %s', async ([, words, hint], { expect }) => {
  const { err } = await quorate(...words, '--timeout', '3s')
  expect(/^hint: .*/m.exec(err)?.[0], err).toMatch(hint)
})

test('with --tls-ca and --token-file, events discovers the operator port through the client port', async ({
  expect,
}) => {
  const { out, err } = await quorate('events', '--endpoints', secure, ...ca, ...token, '-o', 'name')
  expect(out, err).toContain('http_listening\n')
})
