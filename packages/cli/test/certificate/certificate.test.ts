// `quorate certificate`, and until when what it makes holds.
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeEach, expect, test } from 'vitest'
import { openTerminal } from '../support/fake-cache.ts'

const root = mkdtempSync(path.join(tmpdir(), 'quorate-certificate-'))
afterAll(() => rmSync(root, { recursive: true }))

let certs = ''
beforeEach(() => {
  certs = mkdtempSync(path.join(root, 'certs-'))
})

const make = (...words: readonly string[]) => openTerminal().type('certificate', ...words, '--dir', certs)
const daysOf = (name: string): number => {
  const { validTo } = new X509Certificate(readFileSync(path.join(certs, `${name}.pem`)))
  return Math.round((Date.parse(validTo) - Date.now()) / 86_400_000)
}

test('node certificates expire two weeks apart, even after one of them is renewed', async () => {
  await make('authority')
  const names = ['n1', 'n2', 'n3', 'n4']
  for (const name of [...names, 'n2'])
    expect(await make('node', name)).toMatchObject({
      code: 0,
      err: expect.stringMatching(
        /^the certificate is valid only for localhost; use --hosts .*\nthe certificate expires on \d{4}-\d\d-\d\d\n$/,
      ),
    })
  expect(names.map(daysOf)).toEqual([397, 383, 369, 355])
  await make('node', 'n1', '--days', '7')
  expect(daysOf('n1')).toBe(7)
})

test('a node certificate expires no later than its certificate authority', async () => {
  await make('authority', '--days', '30')
  await make('node', 'n1')
  expect(daysOf('n1')).toBe(30)
})

test('an authority whose files an editor has saved as UTF-16 with trailing spaces still signs', async () => {
  await make('authority')
  const { publicKey } = new X509Certificate(readFileSync(path.join(certs, 'ca.pem')))
  for (const file of ['ca.pem', 'ca-key.pem'].map((name) => path.join(certs, name)))
    writeFileSync(file, `\uFEFF${readFileSync(file, 'utf8').replaceAll('\n', ' \r\n')}`, 'utf16le')
  await make('node', 'n1')
  expect(new X509Certificate(readFileSync(path.join(certs, 'n1.pem'))).verify(publicKey)).toBe(true)
})

test('renewing a certificate keeps its hosts, and --hosts replaces them with a warning', async () => {
  const file = path.join(certs, 'n1.pem')
  const names = () => new X509Certificate(readFileSync(file)).subjectAltName
  await make('authority')
  await make('node', 'n1', '--hosts', '10.0.0.1,n1.example,*.cache.example,fd00::a')
  const first = names()
  expect((await make('node', 'n1')).err).toContain(
    'kept the hosts 10.0.0.1,n1.example,*.cache.example,fd00::a\n',
  )
  expect(names()).toBe(first)
  const { err } = await make('node', 'n1', '--hosts', 'N1.example,FD00:0::A,10.0.0.2')
  expect(err).toContain('warning: the new certificate is not valid for 10.0.0.1,*.cache.example, unlike')
  expect(names()).not.toContain('10.0.0.1')
  writeFileSync(file, 'damaged')
  expect(await make('node', 'n1')).toMatchObject({ code: 2, err: expect.stringContaining('--hosts') })
  expect(await make('node', 'n1', '--hosts', '10.0.0.1')).toMatchObject({ code: 0 })
})
