// Which renewed certificates are taken, and what errors say about a key.
import { generateKeyPairSync } from 'node:crypto'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { inspect } from 'node:util'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { afterAll, expect, test } from 'vitest'
import { Credentials, RELOAD_MS } from '../src/tls/credentials.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-credentials-'))
afterAll(() => rmSync(directory, { recursive: true }))
const authority = await createAuthority({ name: 'test', days: 9 })
/** The name is as long as a key and has no extension, like that of a mounted secret. */
const file = path.join(directory, 'a'.repeat(64))

async function install(hosts: string[], days: number): Promise<void> {
  const { cert, key } = await createCertificate(authority, { name: 'n1', hosts, days })
  writeFileSync(file, cert + key)
}

test.each([
  ['loses the advertised name', 'n1.cache.test:1', 'localhost', 2, 'the advertised host n1.cache.test'],
  ['loses the advertised address', '[::1]:1', 'localhost', 2, 'the advertised host ::1'],
  ['loses only other hosts', 'n1.cache.test:1', '*.cache.test', 2, 'taken'],
  ['lacks the host, as the old one does', '0.0.0.0:1', 'localhost', 2, 'taken'],
  ['replaces an expired one', 'n1.cache.test:1', 'localhost', -0.01, 'taken'],
])('a reload of a certificate that %s', async (_, address, host, oldDays, outcome) => {
  await install(['n1.cache.test', '::1', 'localhost'], oldDays)
  const reported: string[] = []
  let now = 0
  const credentials = new Credentials(
    { cert: file, key: file },
    { taken: () => reported.push('taken'), refused: (reason) => reported.push(reason) },
    { monotonicMs: () => now, wallMs: () => Date.now() },
  )
  credentials.keepHostOf(() => address)
  const before = credentials.context
  await install([host], 2)
  now += RELOAD_MS
  expect(credentials.context !== before).toBe(outcome === 'taken')
  expect(reported).toEqual([expect.stringContaining(outcome)])
})

const shortest = generateKeyPairSync('ed25519').privateKey

test.each([
  ['PEM in base64', btoa(authority.key)],
  ['PEM without its first line', authority.key.replace(/.*\n/, '')],
  ['DER in base64', shortest.export({ format: 'der', type: 'pkcs8' }).toString('base64')],
  ['a JWK', JSON.stringify(shortest.export({ format: 'jwk' }))],
])('no error or cause repeats a key that is given as %s', async (_, secret) => {
  for (const option of ['key', 'cert', 'ca']) {
    const shown = await Promise.resolve()
      .then(() => new Credentials({ ...authority, [option]: secret }))
      .catch((error: unknown) => inspect(error))
    expect(shown).not.toContain(secret.slice(30, 50))
    expect(shown).toContain('decode it first')
  }
})

test('the error for a missing key file names the file', () => {
  for (const key of ['missing', `${file}.pem`])
    expect(() => new Credentials({ ...authority, key })).toThrow(key)
})
