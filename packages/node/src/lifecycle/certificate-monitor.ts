// Warns about certificates that others will reject or that expire soon. After expiry, open connections keep working but no new connection
// can be opened.
import type { Timer, Timers } from '@quorate/runtime'
import { AUTHORITY_WARN_DAYS, CERTIFICATE_WARN_DAYS, type Credentials } from '@quorate/transport'
import type { NodeEvent } from '../event.ts'
import type { CertificateReport } from '../status.ts'

export interface NodeCertificate {
  /** Whether the certificate is presented to other nodes or to clients. */
  readonly between: 'nodes' | 'clients'
  readonly credentials: Pick<
    Credentials,
    'context' | 'daysLeft' | 'authorityDaysLeft' | 'objections' | 'matchesHost'
  >
}

const CHECK_INTERVAL_MS = 86_400_000

export class CertificateMonitor {
  readonly #certificates: readonly NodeCertificate[]
  readonly #timers: Timers
  readonly #event: (event: NodeEvent) => void
  readonly #host: string
  #timer: Timer | null = null

  /** `clientAddress` is the address advertised to clients. */
  constructor(
    certificates: readonly NodeCertificate[],
    clientAddress: string,
    timers: Timers,
    event: (event: NodeEvent) => void,
  ) {
    this.#certificates = certificates
    this.#host = clientAddress.replace(/:\d+$/, '').replaceAll(/^\[|\]$/g, '')
    this.#timers = timers
    this.#event = event
    if (certificates.length > 0) this.#check()
  }

  /** Returns the current status of each certificate. */
  report(): CertificateReport[] {
    return this.#certificates.map(({ between, credentials }) => {
      const { daysLeft, authorityDaysLeft } = credentials
      return {
        between,
        daysLeft,
        ...(authorityDaysLeft < Infinity && { authorityDaysLeft }),
        objections: this.#problemsOf({ between, credentials }),
      }
    })
  }

  close(): void {
    this.#timer?.cancel()
  }

  #check(): void {
    // Reading `context` reloads the files, which may have been replaced since the last connection.
    for (const { credentials } of this.#certificates) void credentials.context
    for (const { between, daysLeft, authorityDaysLeft = Infinity, objections } of this.report()) {
      for (const reason of objections) this.#event({ code: 'certificate_unfit', between, reason })
      if (daysLeft <= CERTIFICATE_WARN_DAYS) this.#event({ code: 'certificate_expires', between, daysLeft })
      if (authorityDaysLeft <= AUTHORITY_WARN_DAYS)
        this.#event({ code: 'authority_expires', between, daysLeft: authorityDaysLeft })
    }
    this.#timer = this.#timers.after(CHECK_INTERVAL_MS, () => this.#check())
  }

  #problemsOf({ between, credentials }: NodeCertificate): readonly string[] {
    if (between === 'nodes' || credentials.matchesHost(this.#host)) return credentials.objections
    return [
      ...credentials.objections,
      `the advertised host ${this.#host} is not among the certificate's subject alternative names`,
    ]
  }
}
