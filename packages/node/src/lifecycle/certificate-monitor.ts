// Reloads this node's certificates, notices their expiry, and warns about those that others will reject or that expire soon. After expiry,
// open connections keep working but no new connection can be opened (docs/operations/security.md, "Certificates").
import { isCertificateExpired, type MapNode } from '@quorate/protocol'
import {
  AUTHORITY_WARN_DAYS,
  CERTIFICATE_WARN_DAYS,
  type Credentials,
  type PeerSockets,
} from '@quorate/transport'
import type { NodeContext } from '../base/context.ts'
import type { CertificateReport } from '../status.ts'

export interface NodeCertificate {
  /** Whether the certificate is presented to other nodes or to clients. */
  readonly between: 'nodes' | 'clients'
  readonly credentials: Pick<
    Credentials,
    'context' | 'reloads' | 'daysLeft' | 'authorityDaysLeft' | 'objections' | 'matchesHost'
  >
  /** Only the certificate for nodes has them. */
  readonly peerSockets?: Pick<PeerSockets, 'closeUntrusted'>
}

export interface CertificateMonitorDeps extends Pick<NodeContext, 'event'> {
  readonly options: { readonly certificates: readonly NodeCertificate[] }
  readonly pairs: { renewLinks(done: () => void): void }
  ownNode(): Pick<MapNode, 'clientAddress'>
}

const CHECK_INTERVAL_MS = 1_000
/** A new connection reloads the files too, but the links between nodes may last for months. */
const RELOAD_INTERVAL_MS = 30_000
/** A handshake that began with the old authorities may end after the links are renewed. By this time it has ended or timed out. */
const RECHECK_AFTER_MS = 30_000
const WARN_INTERVAL_MS = 86_400_000

export class CertificateMonitor {
  readonly #deps: CertificateMonitorDeps
  #expiredSince: number | null = null
  #nextCheckAt = -Infinity
  #nextReloadAt = -Infinity
  #nextWarningAt = -Infinity
  /** The reloads of the peer certificate for which the links were renewed. */
  #reloads = 0
  #recheckAt = Infinity

  constructor(deps: CertificateMonitorDeps) {
    this.#deps = deps
  }

  /** The monotonic time in ms at which this node noticed that a certificate has expired, or null while none has. */
  get expiredSince(): number | null {
    return this.#expiredSince
  }

  tick(now: number): void {
    if (this.#certificates.length === 0 || now < this.#nextCheckAt) return
    this.#nextCheckAt = now + CHECK_INTERVAL_MS
    if (now >= this.#nextReloadAt || this.#hasExpired()) this.#reload(now)
    this.#expiredSince = this.#hasExpired() ? (this.#expiredSince ?? now) : null
    if (now >= this.#nextWarningAt || this.#expiredSince === now) this.#warn(now)
    for (const certificate of this.#certificates) this.#checkLinks(certificate, now)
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

  get #certificates(): readonly NodeCertificate[] {
    return this.#deps.options.certificates
  }

  #hasExpired(): boolean {
    return this.#certificates.some(({ credentials }) => isCertificateExpired(credentials))
  }

  #reload(now: number): void {
    this.#nextReloadAt = now + RELOAD_INTERVAL_MS
    // Reading `context` reloads the files.
    for (const { credentials } of this.#certificates) void credentials.context
  }

  /** Renews the links first, because a link to a trusted peer may date from that peer's previous certificate. */
  #checkLinks({ credentials, peerSockets }: NodeCertificate, now: number): void {
    if (peerSockets === undefined) return
    const closeUntrusted = (): void => {
      void credentials.context
      // If the files have changed again, the links must first be renewed again.
      if (credentials.reloads === this.#reloads) peerSockets.closeUntrusted()
    }
    if (credentials.reloads !== this.#reloads) {
      this.#reloads = credentials.reloads
      this.#recheckAt = now + RECHECK_AFTER_MS
      this.#deps.pairs.renewLinks(closeUntrusted)
    } else if (now >= this.#recheckAt) {
      this.#recheckAt = Infinity
      closeUntrusted()
    }
  }

  #warn(now: number): void {
    const { event } = this.#deps
    this.#nextWarningAt = now + WARN_INTERVAL_MS
    for (const { between, daysLeft, authorityDaysLeft = Infinity, objections } of this.report()) {
      for (const reason of objections) event({ code: 'certificate_unfit', between, reason })
      if (daysLeft <= CERTIFICATE_WARN_DAYS) event({ code: 'certificate_expires', between, daysLeft })
      if (authorityDaysLeft <= AUTHORITY_WARN_DAYS)
        event({ code: 'authority_expires', between, daysLeft: authorityDaysLeft })
    }
  }

  #problemsOf({ between, credentials }: NodeCertificate): readonly string[] {
    const { clientAddress } = this.#deps.ownNode()
    const host = clientAddress.replace(/:\d+$/, '').replaceAll(/^\[|\]$/g, '')
    if (between === 'nodes' || credentials.matchesHost(host)) return credentials.objections
    return [
      ...credentials.objections,
      `the advertised host ${host} is not among the certificate's subject alternative names`,
    ]
  }
}
