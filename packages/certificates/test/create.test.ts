// What the certificates say, as Node reads them.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { expect, it } from 'vitest'
import { createAuthority, createCertificate } from '../src/index.ts'

const DAY_MS = 86_400_000

it('a certificate is signed by its authority and has the requested hosts, URIs and validity', async () => {
  const authority = await createAuthority({ name: 'authority', days: 100 })
  const pair = await createCertificate(authority, {
    name: 'n1',
    hosts: ['localhost', '127.0.0.1', '::1'],
    uris: ['quorate:node:n1'],
    days: 10,
  })
  const [ca, certificate] = [authority, pair].map(({ cert }) => new X509Certificate(cert))
  if (ca === undefined || certificate === undefined) throw new Error('two certificates')
  expect([certificate.checkIssued(ca), certificate.verify(ca.publicKey)]).toEqual([true, true])
  expect(certificate.checkPrivateKey(createPrivateKey(pair.key))).toBe(true)
  expect([ca.ca, certificate.ca, certificate.subject]).toEqual([true, false, 'CN=n1'])
  expect(certificate.subjectAltName).toBe(
    'DNS:localhost, IP Address:127.0.0.1, IP Address:0:0:0:0:0:0:0:1, URI:quorate:node:n1',
  )
  const days = (Date.parse(certificate.validTo) - Date.now()) / DAY_MS
  expect(Math.round(days)).toBe(10)
  expect(Date.parse(certificate.validFrom)).toBeLessThan(Date.now())
})
