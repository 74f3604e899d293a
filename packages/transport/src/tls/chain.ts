// Builds the chain from a certificate to a trusted CA, and reports problems that would make peers reject the certificate.
import type { X509Certificate } from 'node:crypto'
import { nodeNamesIn } from './node-names.ts'

const DAY_MS = 86_400_000

/** Nodes and `quorate doctor` start warning this many days before a certificate expires. It should have been renewed by then. */
export const CERTIFICATE_WARN_DAYS = 21
/**
 * The warning period for an expiring CA. It is longer because replacing a CA takes three passes over all nodes and an update of every
 * client.
 */
export const AUTHORITY_WARN_DAYS = 90

/** Extended key usage OIDs (RFC 5280, 4.2.1.12). */
const SERVER_AUTH = '1.3.6.1.5.5.7.3.1'
const CLIENT_AUTH = '1.3.6.1.5.5.7.3.2'

/** A certificate and its chain of issuers, as far as they are available. */
export interface Chain {
  readonly leaf: X509Certificate
  /** The certificates between the leaf and its CA. */
  readonly intermediates: readonly X509Certificate[]
  /** The trusted CA at the top of the chain, or null if the chain does not lead to a trusted CA. */
  readonly authority: X509Certificate | null
  /** True if the chain reaches the CA file, but no root in it. OpenSSL accepts only a chain that ends at a self-signed certificate. */
  readonly lacksRoot?: boolean
  /** False if peers may trust additional CAs that this node does not know about. */
  readonly isKnown: boolean
}

// oxlint-disable-next-line no-restricted-globals -- this reads a date, and no clock
const parsed = (date: string): number => Date.parse(date)
const notAfterOf = ({ validTo }: X509Certificate): number => parsed(validTo)
const notBeforeOf = ({ validFrom }: X509Certificate): number => parsed(validFrom)

/** Checks only the issuer's name and signature. An issuer that is not a CA is reported as a separate problem. */
const hasSigned = (issuer: X509Certificate, signed: X509Certificate): boolean =>
  signed.issuer === issuer.subject && signed.verify(issuer.publicKey)

export function chainOf(
  leaf: X509Certificate,
  others: readonly X509Certificate[],
  authorities: readonly X509Certificate[],
  isKnown: boolean,
): Chain {
  const intermediates: X509Certificate[] = []
  // A CA that was renewed with the same key may appear twice, so prefer the certificate that expires later.
  const trusted = authorities.toSorted((one, other) => notAfterOf(other) - notAfterOf(one))
  for (let last = leaf; ;) {
    const current = last
    const authority = trusted.find(
      (one) => hasSigned(one, current) || one.fingerprint256 === current.fingerprint256,
    )
    if (authority !== undefined)
      return { leaf, intermediates, authority, isKnown, lacksRoot: !reachesRoot(current, trusted) }
    const next = others.find((one) => one !== leaf && !intermediates.includes(one) && hasSigned(one, current))
    if (next === undefined) return { leaf, intermediates, authority: null, isKnown }
    intermediates.push(next)
    last = next
  }
}

/** Tries every issuer, because a CA file may hold both a root and a cross-signed copy of it. */
function reachesRoot(from: X509Certificate, trusted: readonly X509Certificate[]): boolean {
  const reached = new Set([from])
  for (const signed of reached) for (const one of trusted) if (hasSigned(one, signed)) reached.add(one)
  return [...reached].some(({ issuer, subject }) => issuer === subject)
}

/** Returns the number of whole days until the first of these certificates expires, or Infinity for an empty list. */
export const daysLeftOf = (certificates: readonly X509Certificate[], wallMs: number): number =>
  Math.floor((Math.min(Infinity, ...certificates.map(notAfterOf)) - wallMs) / DAY_MS)

/**
 * Returns human-readable reasons why peers would reject the certificate, or an empty list. Operators need these reasons because a rejecting
 * peer reports only an error code.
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
  // A certificate without extended key usage is valid for any purpose. `keyUsage` is then undefined, which Node's types omit.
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

function issuerProblems({ leaf, intermediates, authority, isKnown, lacksRoot }: Chain): string[] {
  const last = intermediates.at(-1) ?? leaf
  // Clients may trust a private CA that this node does not know. Report a broken chain only for a public CA, which is recognized by its "CA
  // Issuers" link.
  if (authority === null && !isKnown && !last.infoAccess?.includes('CA Issuers')) return []
  if (authority === null)
    return [
      `it is not signed by a trusted CA: add "${oneLine(last.issuer)}" to the CA file, or add the missing intermediate certificate to the certificate file`,
    ]
  const name = oneLine(authority.subject)
  if (!authority.ca && authority.fingerprint256 !== leaf.fingerprint256)
    return [`its issuer "${name}" is not a CA (basic constraints lack CA:TRUE)`]
  return lacksRoot === true
    ? [
        `the CA file holds "${name}", which is not a root: add its issuer "${oneLine(authority.issuer)}" and any others up to the root`,
      ]
    : []
}

function validityProblems(one: X509Certificate, leaf: X509Certificate, wallMs: number): string[] {
  const which = one === leaf ? 'it' : `the certificate of its issuer "${oneLine(one.subject)}"`
  if (notAfterOf(one) < wallMs) return [`${which} expired on ${one.validTo}`]
  return notBeforeOf(one) > wallMs ? [`${which} is not valid until ${one.validFrom}: check the clocks`] : []
}

const oneLine = (name: string): string => name.replaceAll('\n', ', ')
