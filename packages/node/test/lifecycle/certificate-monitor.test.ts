// A node notices that a certificate was renewed or has expired, although no connection is opened.
import { expect, it, vi } from 'vitest'
import { CertificateMonitor } from '../../src/lifecycle/certificate-monitor.ts'
import { TestCertificate } from '../support/certificate.ts'

function monitored(daysLeft: number) {
  const credentials = Object.assign(new TestCertificate(), { daysLeft })
  const codes: string[] = []
  const closeUntrusted = vi.fn<() => void>()
  /** The callback of each renewal of the links. */
  const renewals: (() => void)[] = []
  const monitor = new CertificateMonitor({
    options: { certificates: [{ between: 'nodes', credentials, peerSockets: { closeUntrusted } }] },
    pairs: { renewLinks: (done) => renewals.push(done) },
    ownNode: () => ({ clientAddress: 'n1:7400' }),
    event: ({ code }) => codes.push(code),
  })
  let now = 0
  const run = (seconds: number): void => {
    for (const end = now + 1_000 * seconds; now < end; now += 1_000) monitor.tick(now)
  }
  run(1)
  return { credentials, monitor, codes, run, renewals, closeUntrusted }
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

it('new files renew the links once, and untrusted connections close afterwards and once more for late handshakes', () => {
  const { credentials, run, renewals, closeUntrusted } = monitored(100)
  run(300)
  credentials.renewedDays = 397
  run(30)
  expect(closeUntrusted).not.toHaveBeenCalled()
  renewals[0]?.()
  expect(closeUntrusted).toHaveBeenCalledTimes(1)
  run(300)
  expect(closeUntrusted).toHaveBeenCalledTimes(2)
  expect(renewals).toHaveLength(1)
})

it('files that change during a renewal close no connection before the next renewal', () => {
  const { credentials, run, renewals, closeUntrusted } = monitored(100)
  credentials.renewedDays = 397
  run(30)
  credentials.renewedDays = 396
  renewals[0]?.()
  run(1)
  expect(closeUntrusted).not.toHaveBeenCalled()
  renewals[1]?.()
  expect(closeUntrusted).toHaveBeenCalledTimes(1)
})
