// The open connections between this node and others, with the certificates that they showed. TLS checks a certificate only in the
// handshake, so a connection would outlast the authority that admitted it. Accepted connections are included, because a node whose
// authority was dropped would not dial anew by itself.
import { X509Certificate } from 'node:crypto'
import { type DetailedPeerCertificate, TLSSocket } from 'node:tls'
import type { TlsContextSource } from '@quorate/runtime'
import { chainOf } from './chain.ts'
import { certificatesIn } from './pem.ts'

export class PeerSockets {
  readonly #credentials: TlsContextSource
  /** The peer's certificate and then its issuers, as DER. A socket is removed when it closes. */
  readonly #shown = new Map<TLSSocket, readonly Uint8Array[]>()

  constructor(credentials: TlsContextSource) {
    this.#credentials = credentials
  }

  /** Call this before `getPeerX509Certificate`, which on Node 26.0 removes the certificates from the socket. Ignores plain sockets. */
  add(socket: unknown): void {
    if (!(socket instanceof TLSSocket) || socket.destroyed) return
    this.#shown.set(socket, shownBy(socket))
    socket.once('close', () => this.#shown.delete(socket))
  }

  /** Closes the connections whose certificate leads to none of the current authorities. An expiry closes nothing. */
  closeUntrusted(): void {
    const authorities = certificatesIn(this.#credentials.context.ca ?? '').map(parse)
    for (const [socket, shown] of this.#shown) {
      const [leaf, ...issuers] = shown.map(parse)
      const chain = leaf === undefined ? null : chainOf(leaf, issuers, authorities, true)
      if (chain === null || chain.authority === null || chain.lacksRoot === true) socket.destroy()
    }
  }
}

const parse = (certificate: string | Uint8Array): X509Certificate => new X509Certificate(certificate)

function shownBy(socket: TLSSocket): Uint8Array[] {
  const chain = new Set<Partial<DetailedPeerCertificate>>([socket.getPeerCertificate(true)])
  // A root is its own issuer, so it adds nothing to the set, and the loop ends.
  for (const { issuerCertificate } of chain) if (issuerCertificate !== undefined) chain.add(issuerCertificate)
  return [...chain].map(({ raw }) => raw).filter((raw) => raw !== undefined)
}
