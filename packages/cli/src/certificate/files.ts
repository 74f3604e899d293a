// Makes certificates and keys in a directory.
import { X509Certificate } from 'node:crypto'
import { existsSync, mkdirSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs'
import { isIP } from 'node:net'
import path from 'node:path'
import { chownToParent } from '@quorate/runtime'
import { createAuthority, createCertificate, type KeyPair } from '@quorate/certificates'
import { NODE_URI } from '@quorate/transport'
import { UsageError } from '../exit-code.ts'
import { writeSecret } from '../write-secret.ts'
import { AUTHORITY, certificateFile, keyFile } from './names.ts'

const DAY_MS = 86_400_000
/** Programs that look at certificates take none that holds for longer. */
const NODE_VALIDITY_DAYS_MAX = 397
const NODE_VALIDITY_DAYS_MIN = 200
/** Two weeks if there is room for so many. */
const STAGGER_DAYS = [14, 7, 3, 1]
const LOOPBACK_HOSTS = ['localhost', '127.0.0.1', '::1']

/** Returns the files that were written. @throws UsageError if there is an authority: with another one its certificates would be worth nothing. */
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
  /** Undefined: the hosts of the node's present certificate. */
  given: readonly string[] | undefined,
  /** Undefined: a time after which no other certificate in the directory ends. */
  days: number | undefined,
  /** Gets a line about the hosts if none were given, or if some of the present certificate's are dropped. */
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
      'create a new CA in another directory (--dir), and have all nodes and clients trust both CAs until every certificate is reissued',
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
 * Returns the hosts in a certificate, without those that every certificate gets: none if the file is missing, and null if it is
 * unreadable.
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

/** OpenSSL writes `::1` as `0:0:0:0:0:0:0:1`. */
const canonicalHost = (host: string): string =>
  isIP(host) === 6 ? new URL(`http://[${host}]`).hostname.slice(1, -1) : host.toLowerCase()

function readAuthority(directory: string): KeyPair {
  const [cert, key] = [certificateFile(directory, AUTHORITY), keyFile(directory, AUTHORITY)]
  for (const file of [cert, key])
    if (!existsSync(file))
      throw new UsageError(`${file} does not exist`, 'create a CA first: quorate certificate authority')
  return { cert: readFileSync(cert, 'utf8'), key: readFileSync(key, 'utf8') }
}

/**
 * Returns for how long a certificate is to hold, so that those of a directory end one after the other: who forgets to renew them loses one node
 * first, and not all on one day.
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

/** Whatever else people keep there is passed over. */
function readDaysLeft(file: string): number[] {
  try {
    return [daysLeftOf(readFileSync(file, 'utf8'))]
  } catch {
    return []
  }
}

/** Rounded: a certificate of yesterday holds for a day less than one of today. */
const daysLeftOf = (cert: string): number =>
  Math.round((Date.parse(new X509Certificate(cert).validTo) - Date.now()) / DAY_MS)

/** A node may read the files at any time, so that each is replaced at once. The key comes first: until both fit, the old ones hold. */
function write(directory: string, name: string, { cert, key }: KeyPair): readonly string[] {
  mkdirSync(directory, { recursive: true })
  const [certificate, secret] = [certificateFile(directory, name), keyFile(directory, name)]
  writeSecret(secret, key)
  writeFileSync(`${certificate}.new`, cert)
  chownToParent(`${certificate}.new`)
  renameSync(`${certificate}.new`, certificate)
  return [certificate, secret]
}
