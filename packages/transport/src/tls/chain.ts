// Follows a certificate to the authority that others trust, and tells what the others will object to.
import type { X509Certificate } from 'node:crypto'
import { nodeNamesIn } from './node-names.ts'

const DAY_MS = 86_400_000

/** Nodes log the end of a certificate from so many days before on, and `quorate doctor` tells it: another one should be there by then. */
export const CERTIFICATE_WARN_DAYS = 21
/** The same for an authority: another one takes three rounds through all nodes, and has to be at every client. */
export const AUTHORITY_WARN_DAYS = 90

/** What a certificate is allowed to be used for (RFC 5280, 4.2.1.12). */
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'

/** A certificate, then who signed it, then who signed that, as far as they are there. */
export interface Chain {
  readonly leaf: X509Certificate
  /** Certificates between the own one and its authority. */
  readonly intermediates: readonly X509Certificate[]
  /** Null if none of those that others trust has signed the last one. */
  readonly authority: X509Certificate | null
  /** False where others may trust more authorities than are known here. */
  readonly isKnown: boolean
}

// oxlint-disable-next-line no-restricted-globals -- this reads a date, and no clock
const parsed = (date: string): number => Date.parse(date)
const notAfterOf = ({ validTo }: X509Certificate): number => parsed(validTo)
const notBeforeOf = ({ validFrom }: X509Certificate): number => parsed(validFrom)

/** Also true for an issuer that may not sign others, which is a mistake of its own. */
const hasSigned = (issuer: X509Certificate, signed: X509Certificate): boolean =>
  signed.issuer === issuer.subject && signed.verify(issuer.publicKey)

export function chainOf(
  leaf: X509Certificate,
  others: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  isKnown: boolean,
): Chain {
  const intermediates: X509Certificate[] = []
  // An authority that was renewed with the same key is there twice: the one that holds longer counts.
  const trusted = authorities.toSorted((one, other) => notAfterOf(other) - notAfterOf(one))
  for (let last = leaf; ;) {
    const current = last
    const authority = trusted.find(
      (one) => hasSigned(one, current) || one.fingerprint256 === current.fingerprint256,
    )
    if (authority !== undefined) return { leaf, intermediates, authority, isKnown }
    const next = others.find((one) => one !== leaf && !intermediates.includes(one) && hasSigned(one, current))
    if (next === undefined) return { leaf, intermediates, authority: null, isKnown }
    intermediates.push(next)
    last = next
  }
}

/** Returns for how many whole days all of these certificates still hold; Infinity for none. */
export const daysLeftOf = (certificates: readonly X509Certificate[], wallMs: number): number =>
  Math.floor((Math.min(Infinity, ...certificates.map(notAfterOf)) - wallMs) / DAY_MS)

/**
 * Returns why others will not believe the certificate, as sentences; none if they will. They say nothing but a code when they hang up, so that
 * people read it here.
 */
export function chainProblems(chain: Chain, presentedTo: 'nodes' | 'clients', wallMs: number): string[] {
  const { leaf, intermediates, authority } = chain
  return [
    ...keyUsageProblems(leaf, presentedTo),
    ...altNameProblems(leaf, presentedTo),
    ...issuerProblems(chain),
    ...[leaf, ...intermediates, ...(authority === null ? [] : [authority])].flatMap((one) =>
      validityProblems(one, leaf, wallMs),
    ),
  ]
}

function keyUsageProblems({ keyUsage: uses }: X509Certificate, presentedTo: 'nodes' | 'clients'): string[] {
  // Without a list it may be used for everything. Node's types do not say so.
  if ((uses as readonly string[] | undefined) === undefined) return []
  const needed = { serverAuth: SERVER_AUTH, ...(presentedTo === 'nodes' && { clientAuth: CLIENT_AUTH }) }
  const missing = Object.entries(needed).flatMap(([name, id]) => (uses.includes(id) ? [] : name))
  if (missing.length === 0) return []
  const why = presentedTo === 'nodes' ? ': nodes use it as both a server and a client certificate' : ''
  return [`its extended key usage lacks ${missing.join(' and ')}${why}`]
}

function altNameProblems(leaf: X509Certificate, presentedTo: 'nodes' | 'clients'): string[] {
  if (presentedTo === 'nodes')
    return nodeNamesIn(leaf).length > 0
      ? []
      : ['its subject alternative names include no node name, such as URI:quorate:node:n1']
  return /\b(?:DNS|IP Address):/.test(leaf.subjectAltName ?? '')
    ? []
    : [
        'its subject alternative names include no host name or IP address for clients to verify; the common name is not used',
      ]
}

function issuerProblems({ leaf, intermediates, authority, isKnown }: Chain): string[] {
  const last = intermediates.at(-1) ?? leaf
  // Clients may trust an authority that this node has never heard of. A public one says where its own certificate is.
  if (authority === null && !isKnown && !last.infoAccess?.includes('CA Issuers')) return []
  if (authority === null)
    return [
      `it is not signed by a trusted CA: add "${oneLine(last.issuer)}" to the CA file, or add the missing intermediate certificate to the certificate file`,
    ]
  return authority.ca || authority === leaf || authority.fingerprint256 === leaf.fingerprint256
    ? []
    : [`its issuer "${oneLine(authority.subject)}" is not a CA (basic constraints lack CA:TRUE)`]
}

function validityProblems(one: X509Certificate, leaf: X509Certificate, wallMs: number): string[] {
  const which = one === leaf ? 'it' : `the certificate of its issuer "${oneLine(one.subject)}"`
  if (notAfterOf(one) < wallMs) return [`${which} expired on ${one.validTo}`]
  return notBeforeOf(one) > wallMs ? [`${which} is not valid until ${one.validFrom}: check the clocks`] : []
}

const oneLine = (name: string): string => name.replaceAll('\n', ', ')
