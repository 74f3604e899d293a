// Creates certificate and key files in a directory.
import { createPrivateKey, X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import path from 'node:path'
import { chownToParent, writeSecret } from '@quorate/runtime'
import { createAuthority, createCertificate, type KeyPair } from '@quorate/certificates'
import { NODE_URI, readPem } from '@quorate/transport'
import { UsageError } from '../exit-code.ts'
import { AUTHORITY, certificateFile, keyFile } from './names.ts'

const DAY_MS = 86_400_000
/** Strict TLS clients reject certificates with a longer validity period. */
const NODE_VALIDITY_DAYS_MAX = 397
const NODE_VALIDITY_DAYS_MIN = 200
/** The gaps to try between certificate expiry dates: two weeks, or less if there are too many certificates for that. */
const STAGGER_DAYS = [14, 7, 3, 1]
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1']

/**
 * Returns the files that were written.
 * @throws UsageError if a CA already exists, because replacing it would invalidate the certificates that it has issued.
 */
export async function makeAuthority(directory: string, days: number): Promise<readonly string[]> {
  if ([certificateFile, keyFile].some((fileOf) => existsSync(fileOf(directory, AUTHORITY))))
    throw new UsageError(
      `${directory} already contains a certificate authority`,
      'choose another directory with --dir',
    )
  return write(directory, AUTHORITY, await createAuthority({ name: 'quorate', days }))
}

export async function makeNodeCertificate(
  directory: string,
  name: string,
  /** If undefined, the hosts of the node's current certificate are kept. */
  given: readonly string[] | undefined,
  /** If undefined, the validity is chosen so that no other certificate in the directory expires at the same time. */
  days: number | undefined,
  /** Called with a notice if no hosts were given, or if hosts of the current certificate are dropped. */
  note: (line: string) => void = () => {},
): Promise<readonly string[]> {
  if (name === AUTHORITY)
    throw new UsageError(`the name ${AUTHORITY} is reserved for the certificate authority`)
  const before = readHosts(certificateFile(directory, name))
  const hosts = given ?? before
  if (hosts === null)
    throw new UsageError(
      `cannot read the hosts in ${certificateFile(directory, name)}`,
      'specify the hosts with --hosts',
    )
  const invalidHost = hosts.find(
    (host) => isIP(host) === 0 && !/^(?:\*\.)?[a-z0-9_-]+(?:\.[a-z0-9_-]+)*\.?$/i.test(host),
  )
  if (invalidHost !== undefined)
    throw new UsageError(
      `${invalidHost} is not a valid host name or IP address`,
      'list hosts without ports: --hosts 10.0.0.1,n1.example',
    )
  const authority = readAuthority(directory)
  const caDaysLeft = daysLeftOf(authority.cert)
  if (caDaysLeft < 1)
    throw new UsageError(
      `${certificateFile(directory, AUTHORITY)} has expired`,
      'create a new CA in another directory (--dir), copy the node certificates there to keep their hosts, and reissue them (docs/operations/security.md, "Replace the authority")',
    )
  const pair = await createCertificate(authority, {
    name,
    hosts: [...new Set([...hosts, ...LOOPBACK_HOSTS])],
    uris: [`${NODE_URI}${name}`],
    days: Math.min(days ?? staggeredValidityDays(directory, name), caDaysLeft),
  })
  const files = write(directory, name, pair)
  const after = readHosts(certificateFile(directory, name)) ?? []
  const dropped = before?.filter((host) => !after.includes(host)) ?? []
  if (given === undefined)
    note(
      hosts.length > 0
        ? `kept the hosts ${hosts.join(',')}\n`
        : 'the certificate is valid only for localhost; use --hosts to add other hosts\n',
    )
  if (dropped.length > 0)
    note(`warning: the new certificate is not valid for ${dropped.join(',')}, unlike the old one\n`)
  return files
}

/**
 * Returns a certificate's hosts, excluding the loopback hosts that every certificate has. Returns an empty list if the file is missing, and
 * null if it is unreadable.
 */
function readHosts(file: string): string[] | null {
  if (!existsSync(file)) return []
  try {
    const { subjectAltName = '' } = new X509Certificate(readFileSync(file))
    return [...subjectAltName.matchAll(/(?:^|, )(?:DNS|IP Address):([^,]+)/g)]
      .map(([, host = '']) => canonicalHost(host))
      .filter((host) => !LOOPBACK_HOSTS.includes(host))
  } catch {
    return null
  }
}

/** Normalizes a host for comparison, because OpenSSL prints `::1` as `0:0:0:0:0:0:0:1`. */
const canonicalHost = (host: string): string =>
  isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host.toLowerCase()

function readAuthority(directory: string): KeyPair {
  const [cert, key] = [certificateFile(directory, AUTHORITY), keyFile(directory, AUTHORITY)]
  for (const file of [cert, key])
    if (!existsSync(file))
      throw new UsageError(`${file} does not exist`, 'create a CA first: quorate certificate authority')
  // OpenSSL writes both again, because the library that signs refuses some PEM that a node accepts, such as lines with trailing spaces.
  return {
    cert: new X509Certificate(readPem(cert, 'certificate').text).toString(),
    key: createPrivateKey(readPem(key, 'private key').text).export({ type: 'pkcs8', format: 'pem' }),
  }
}

/**
 * Chooses a validity period so that the certificates in a directory expire at different times. An operator who forgets to renew them then
 * loses one node first, rather than all nodes on the same day.
 */
function staggeredValidityDays(directory: string, name: string): number {
  const own = path.basename(certificateFile(directory, name))
  const others = readdirSync(directory)
    .filter((file) => file.endsWith('.pem') && !file.endsWith('-key.pem') && file !== own)
    .flatMap((file) => readDaysLeft(path.join(directory, file)))
  for (const apart of STAGGER_DAYS)
    for (let days = NODE_VALIDITY_DAYS_MAX; days >= NODE_VALIDITY_DAYS_MIN; days -= apart)
      if (others.every((other) => Math.abs(other - days) >= apart)) return days
  return NODE_VALIDITY_DAYS_MAX
}

/** Returns an empty list for a file that is not a certificate, so unrelated files are ignored. */
function readDaysLeft(file: string): number[] {
  try {
    return [daysLeftOf(readFileSync(file, 'utf8'))]
  } catch {
    return []
  }
}

/** Rounds to whole days, so that a certificate issued yesterday has one day less left than one issued today. */
const daysLeftOf = (cert: string): number =>
  Math.round((Date.parse(new X509Certificate(cert).validTo) - Date.now()) / DAY_MS)

/**
 * Replaces each file atomically, because a running node may reload them at any time. The key is written first, and the node keeps its old
 * pair until the two files match.
 */
function write(directory: string, name: string, { cert, key }: KeyPair): readonly string[] {
  mkdirSync(directory, { recursive: true })
  const [certificate, secret] = [certificateFile(directory, name), keyFile(directory, name)]
  writeSecret(secret, key)
  writeFileSync(`${certificate}.new`, cert)
  chownToParent(`${certificate}.new`)
  renameSync(`${certificate}.new`, certificate)
  return [certificate, secret]
}
