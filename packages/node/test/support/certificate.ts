// A certificate whose days a test sets, for nodes on a network without TLS.
import type { SecureContextOptions } from 'node:tls'

export class TestCertificate {
  reloads = 0
  daysLeft = 100
  authorityDaysLeft = 1_000
  /** The days of a new certificate in the files. As with `Credentials`, only reading `context` loads it. */
  renewedDays: number | null = null

  get context(): SecureContextOptions {
    if (this.renewedDays !== null) this.reloads += 1
    this.daysLeft = this.renewedDays ?? this.daysLeft
    this.renewedDays = null
    return {}
  }

  get objections(): string[] {
    return this.daysLeft < 0 ? ['it expired'] : []
  }

  matchesHost(): boolean {
    return true
  }
}
