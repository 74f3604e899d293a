// A node notices that a certificate was renewed or has expired, although no connection is opened.
import { expect, it } from 'vitest'
import { CertificateMonitor } from '../../src/lifecycle/certificate-monitor.ts'
import { TestCertificate } from '../support/certificate.ts'

function monitored(daysLeft: number) {
  const credentials = Object.assign(new TestCertificate(), { daysLeft })
  const codes: string[] = []
  const monitor = new CertificateMonitor({
    options: { certificates: [{ between: 'nodes', credentials }] },
    ownNode: () => ({ clientAddress: 'n1:7400' }),
    event: ({ code }) => codes.push(code),
  })
  let now = 0
  const run = (seconds: number): void => {
    for (const end = now + 1_000 * seconds; now < end; now += 1_000) monitor.tick(now)
  }
  run(1)
  return { credentials, monitor, codes, run }
}

it('the days of a renewed peer certificate are reported within a minute', () => {
  const { credentials, monitor, run } = monitored(3)
  credentials.renewedDays = 397
  run(60)
  expect(monitor.report()).toMatchObject([{ daysLeft: 397 }])
})

it('a warning is logged at the start, then daily, and once at the expiry', () => {
  const { credentials, codes, run } = monitored(1)
  run(86_400)
  expect(codes.splice(0)).toEqual(['certificate_expires', 'certificate_expires'])
  credentials.daysLeft = -1
  run(100)
  expect(codes).toEqual(['certificate_unfit', 'certificate_expires'])
})

it.each([
  ['on its last day', {}, false],
  ['after its last day', { daysLeft: -1 }, true],
  ["after its authority's last day", { authorityDaysLeft: -1 }, true],
  ['if its files were replaced a moment before', { daysLeft: -1, renewedDays: 397 }, false],
])('has a certificate expired %s', (_, change, hasExpired) => {
  const { credentials, monitor, run } = monitored(0)
  Object.assign(credentials, change)
  run(1)
  expect(monitor.expiredSince !== null).toBe(hasExpired)
})
