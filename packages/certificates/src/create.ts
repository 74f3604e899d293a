// Creates CAs and certificates for clusters. Keys are ECDSA P-256, which is cheap and supported by every TLS 1.2 and 1.3 implementation.
import { webcrypto } from 'node:crypto'
import { isIP } from 'node:net'
// oxlint-disable-next-line no-unassigned-import -- the library needs it while it loads
import 'reflect-metadata'
import {
  AuthorityKeyIdentifierExtension,
  BasicConstraintsExtension,
  type Extension,
  ExtendedKeyUsage,
  ExtendedKeyUsageExtension,
  type JsonGeneralName,
  KeyUsageFlags,
  KeyUsagesExtension,
  PemConverter,
  SubjectAlternativeNameExtension,
  SubjectKeyIdentifierExtension,
  X509Certificate,
  X509CertificateGenerator,
} from '@peculiar/x509'

/** A certificate and its private key, as PEM text. */
export interface KeyPair {
  readonly cert: string
  readonly key: string
}

export interface CertificateSpec {
  /** The subject's common name, such as `n1` or `web`. */
  readonly name: string
  /** The subject's DNS names and IP addresses. */
  readonly hosts: readonly string[]
  /** URIs that identify the subject, such as `quorate:node:n1`. */
  readonly uris?: readonly string[]
  readonly days: number
  /** The extended key usages. The default is both, because nodes act as both server and client to each other. */
  readonly uses?: readonly ('serverAuth' | 'clientAuth')[]
  /** Makes the certificate an intermediate CA. The issuing CA's path length must allow this. */
  readonly isAuthority?: boolean
}

const DAY_MS = 86_400_000
/** Certificates are backdated so that they are already valid on machines whose clocks are slow. */
const BACKDATE_MS = 3_600_000
const algorithm = { name: 'ECDSA', namedCurve: 'P-256', hash: 'SHA-256' } as const

/**
 * Creates a self-signed CA. Anyone with its key can impersonate any identity in the cluster. `pathLength` is the maximum number of
 * intermediate CAs below it.
 */
export async function createAuthority({
  name,
  days,
  pathLength = 0,
}: Pick<CertificateSpec, 'name' | 'days'> & { readonly pathLength?: number }): Promise<KeyPair> {
  const keys = await generateKeys()
  const certificate = await X509CertificateGenerator.createSelfSigned({
    ...validFor(days),
    name: subject(name),
    keys,
    signingAlgorithm: algorithm,
    extensions: [...caExtensions(pathLength), await SubjectKeyIdentifierExtension.create(keys.publicKey)],
  })
  return toPemPair(certificate, keys)
}

/** Creates a certificate, which by default is valid for both the server and the client side of a connection. */
export async function createCertificate(
  authority: KeyPair,
  { name, hosts, uris = [], days, uses = ['serverAuth', 'clientAuth'], isAuthority = false }: CertificateSpec,
): Promise<KeyPair> {
  const issuer = new X509Certificate(authority.cert)
  const signingKey = await webcrypto.subtle.importKey(
    'pkcs8',
    PemConverter.decodeFirst(authority.key),
    algorithm,
    false,
    ['sign'],
  )
  const keys = await generateKeys()
  const names: JsonGeneralName[] = [
    ...hosts.map((value) => ({ type: isIP(value) === 0 ? ('dns' as const) : ('ip' as const), value })),
    ...uris.map((value) => ({ type: 'url' as const, value })),
  ]
  const certificate = await X509CertificateGenerator.create({
    ...validFor(days),
    subject: subject(name),
    issuer: issuer.subject,
    publicKey: keys.publicKey,
    signingKey,
    signingAlgorithm: algorithm,
    extensions: [
      ...(isAuthority
        ? [...caExtensions(0), await SubjectKeyIdentifierExtension.create(keys.publicKey)]
        : [
            new BasicConstraintsExtension(false, undefined, true),
            new KeyUsagesExtension(KeyUsageFlags.digitalSignature, true),
            new ExtendedKeyUsageExtension(uses.map((use) => ExtendedKeyUsage[use])),
          ]),
      ...(names.length === 0 ? [] : [new SubjectAlternativeNameExtension(names)]),
      await AuthorityKeyIdentifierExtension.create(issuer),
    ],
  })
  return toPemPair(certificate, keys)
}

const caExtensions = (pathLength: number): Extension[] => [
  new BasicConstraintsExtension(true, pathLength, true),
  new KeyUsagesExtension(KeyUsageFlags.keyCertSign | KeyUsageFlags.cRLSign, true),
]

const generateKeys = (): Promise<webcrypto.CryptoKeyPair> =>
  webcrypto.subtle.generateKey(algorithm, true, ['sign', 'verify'])

function validFor(days: number): { notBefore: Date; notAfter: Date } {
  const now = Date.now()
  return { notBefore: new Date(now - BACKDATE_MS), notAfter: new Date(now + days * DAY_MS) }
}

const subject = (name: string): { CN: string[] }[] => [{ CN: [name] }]

async function toPemPair(
  certificate: X509Certificate,
  { privateKey }: webcrypto.CryptoKeyPair,
): Promise<KeyPair> {
  const key = PemConverter.encode(await webcrypto.subtle.exportKey('pkcs8', privateKey), 'PRIVATE KEY')
  return { cert: `${certificate.toString('pem')}\n`, key: `${key}\n` }
}
