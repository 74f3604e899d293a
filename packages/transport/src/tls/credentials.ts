// An endpoint's TLS certificate, private key and trusted CAs. The files may be replaced at any time and are reloaded within seconds.
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { createSecureContext, rootCertificates } from 'node:tls'
import {
  type Clock,
  createRealClock,
  messageOf,
  type PemSource,
  type TlsContextSource,
  type TlsOptions,
} from '@quorate/runtime'
import { parseAddress } from '../address.ts'
import { type Chain, chainOf, daysLeftOf, chainProblems } from './chain.ts'
import { certificatesIn, type Pem, readPem } from './pem.ts'

/** Describes which peers verify this side's certificate, and provides callbacks for file reloads. */
export interface CredentialsUse {
  /** The kind of peer whose requirements the certificate is checked against. If undefined, the certificate is not checked. */
  readonly presentedTo?: 'nodes' | 'clients'
  /**
   * The CAs that the peers trust, used if this side has no `ca` of its own. If undefined, peers are assumed to trust the public CAs and
   * possibly others.
   */
  readonly trusted?: PemSource | undefined
  readonly taken?: () => void
  /**
   * Called when replaced files are inconsistent or would be rejected by peers. The previous credentials stay in use. Called once per
   * reason.
   */
  readonly refused?: (reason: string) => void
}

/** How often the files are checked for changes. */
export const RELOAD_MS = 2_000

type Context = TlsContextSource['context']

interface Loaded {
  readonly context: Context
  /** Null if this side has no certificate. */
  readonly chain: Chain | null
}

export class Credentials implements TlsContextSource {
  readonly #options: TlsOptions
  readonly #use: CredentialsUse
  #loaded: Loaded
  readonly #clock: Clock
  #checkedAt: number
  #refusal = ''
  #reloads = 0
  readonly #advertised: (() => string)[] = []

  /**
   * @throws RangeError if a file is unreadable, has the wrong kind of content, or does not match the other files. The message names the
   * file.
   */
  constructor(options: TlsOptions, use: CredentialsUse = {}, clock: Clock = createRealClock()) {
    this.#options = options
    this.#clock = clock
    this.#checkedAt = clock.monotonicMs()
    this.#use = use
    this.#loaded = load(options, use)
  }

  /** The current TLS options. The same object is returned until the files change, and the files are checked at most every `RELOAD_MS`. */
  get context(): Context {
    const now = this.#clock.monotonicMs()
    if (now - this.#checkedAt < RELOAD_MS) return this.#loaded.context
    this.#checkedAt = now
    try {
      const found = load(this.#options, this.#use, this.#loaded)
      if (found !== this.#loaded) {
        const [objection] = this.#problemsOf(found)
        // Reject a faulty new certificate only if the current certificate is valid. If the current one is faulty too, replacing it cannot
        // make things worse.
        if (objection !== undefined && this.objections.length === 0) throw new RangeError(objection)
        this.#assertKeepsHosts(found)
        this.#loaded = found
        this.#reloads += 1
        this.#use.taken?.()
      }
      this.#refusal = ''
    } catch (error) {
      // Keep the old credentials. The certificate and key files are replaced one at a time, so a mismatch may be temporary.
      const refusal = messageOf(error)
      if (refusal !== this.#refusal) this.#use.refused?.(refusal)
      this.#refusal = refusal
    }
    return this.#loaded.context
  }

  /** How often changed files were taken. Unlike `context`, this reads no file. */
  get reloads(): number {
    return this.#reloads
  }

  /** The number of days until this side's certificate or one of its intermediates expires. Infinity if there is no certificate. */
  get daysLeft(): number {
    const { chain } = this.#loaded
    return daysLeftOf(chain === null ? [] : [chain.leaf, ...chain.intermediates], this.#clock.wallMs())
  }

  /** The number of days until the CA expires, which also invalidates the certificate. Infinity if the CA is unknown. */
  get authorityDaysLeft(): number {
    const authority = this.#loaded.chain?.authority
    return daysLeftOf(authority == null ? [] : [authority], this.#clock.wallMs())
  }

  /** Human-readable reasons why peers would reject this side's certificate. */
  get objections(): readonly string[] {
    return this.#problemsOf(this.#loaded)
  }

  /** Returns true if this side's certificate is valid for `host`, or if there is no certificate. */
  matchesHost(host: string): boolean {
    return isValidFor(this.#loaded, host)
  }

  /** Refuses every later reload that would lose the host of this `host:port`. */
  keepHostOf(address: () => string): void {
    this.#advertised.push(address)
  }

  #assertKeepsHosts(found: Loaded): void {
    // An expired certificate admits no client under any name, so there is nothing to lose.
    if (Math.min(this.daysLeft, this.authorityDaysLeft) < 0) return
    const hosts = this.#advertised.map((address) => parseAddress(address()).host)
    const lost = hosts.find((host) => this.matchesHost(host) && !isValidFor(found, host))
    if (lost !== undefined)
      throw new RangeError(
        `the advertised host ${lost} is not among its subject alternative names: issue it again with that host`,
      )
  }

  #problemsOf({ chain }: Loaded): readonly string[] {
    const { presentedTo } = this.#use
    return chain === null || presentedTo === undefined
      ? []
      : chainProblems(chain, presentedTo, this.#clock.wallMs())
  }
}

function isValidFor({ chain }: Loaded, host: string): boolean {
  if (chain === null) return true
  const { leaf } = chain
  return (isIP(host) === 0 ? leaf.checkHost(host, { subject: 'never' }) : leaf.checkIP(host)) !== undefined
}

/** Reads and validates the files. Returns `before` if their content is unchanged. */
function load(
  { cert, key, ca }: TlsOptions,
  { presentedTo, trusted }: CredentialsUse,
  before?: Loaded,
): Loaded {
  if ((cert === undefined) !== (key === undefined))
    throw new RangeError('a certificate and its private key must be given together')
  const caPem = ca === undefined ? null : readPem(ca, 'certificate')
  const authorities = caPem === null ? [] : authoritiesIn(caPem)
  const trust = caPem === null ? {} : { ca: caPem.text }
  if (cert === undefined || key === undefined)
    return before !== undefined && sameContext(trust, before.context)
      ? before
      : { context: checked(trust), chain: null }
  const [certPem, keyPem] = [readPem(cert, 'certificate'), readPem(key, 'private key')]
  const { own, others } = leafFirst(certPem, keyPem)
  const given = { cert: own.text, key: keyPem.text, ...trust }
  if (before !== undefined && sameContext(given, before.context))
    return caPem === null && trusted !== undefined ? withRenewedAuthority(before, trusted) : before
  const context = checked(given)
  if (presentedTo === undefined)
    return { context, chain: { leaf: own.certificate, intermediates: [], authority: null, isKnown: false } }
  const isKnown = caPem !== null || trusted !== undefined
  const known =
    caPem !== null
      ? authorities
      : trusted === undefined
        ? publicAuthorities()
        : authoritiesIn(readPem(trusted, 'certificate'))
  return { context, chain: chainOf(own.certificate, others, known, isKnown) }
}

/** `trusted` is no part of the context, but its CA may be renewed with the same key. The old expiry would then make a working node unready. */
function withRenewedAuthority(before: Loaded, trusted: PemSource): Loaded {
  const { context, chain } = before
  if (chain === null || chain.authority === null) return before
  const found = chainOf(chain.leaf, chain.intermediates, authoritiesIn(readPem(trusted, 'certificate')), true)
  if (found.authority === null) return before
  const isSame = found.authority.fingerprint256 === chain.authority.fingerprint256
  return isSame && found.lacksRoot === chain.lacksRoot ? before : { context, chain: found }
}

interface LeafCertificate {
  readonly certificate: X509Certificate
  /** All certificates in the file as PEM, with the leaf first, as TLS requires. */
  readonly text: string
}

/** Finds the certificate that matches the private key and moves it to the front, because some CAs put the issuers first in the file. */
function leafFirst(
  cert: Pem,
  keyPem: Pem,
): { readonly own: LeafCertificate; readonly others: readonly X509Certificate[] } {
  const first = certificateIn(cert)
  const key = keyIn(keyPem)
  if (first.checkPrivateKey(key)) {
    const others = certificatesIn(cert.text).slice(1)
    // Skip unparsable certificates. OpenSSL reports them later, when it loads the whole file.
    return { own: { certificate: first, text: cert.text }, others: others.flatMap((text) => readable(text)) }
  }
  const pemBlocks = certificatesIn(cert.text)
  const all = pemBlocks.map((text) => certificateIn({ ...cert, text }))
  const at = all.findIndex((one) => one.checkPrivateKey(key))
  const certificate = all[at]
  if (certificate === undefined)
    throw new RangeError(`the key in ${keyPem.label} does not match any certificate in ${cert.label}`)
  const text = [pemBlocks[at], ...pemBlocks.toSpliced(at, 1)].join('\n')
  return { own: { certificate, text }, others: all.toSpliced(at, 1) }
}

function readable(text: string): X509Certificate[] {
  try {
    return [new X509Certificate(text)]
  } catch {
    return []
  }
}

let cachedRoots: readonly X509Certificate[] | undefined
const publicAuthorities = (): readonly X509Certificate[] =>
  (cachedRoots ??= rootCertificates.map((text) => new X509Certificate(text)))

/**
 * Validates the options by loading them into OpenSSL, as a connection would. This catches files that are corrupt after their first
 * certificate.
 */
function checked(context: Context): Context {
  try {
    createSecureContext(context)
    return context
  } catch (error) {
    throw new RangeError(`the files cannot be used: ${messageOf(error)}`, { cause: error })
  }
}

function certificateIn({ label, text }: Pem): X509Certificate {
  try {
    return new X509Certificate(text)
  } catch (error) {
    throw new RangeError(`${label} contains no readable certificate: ${messageOf(error)}`, {
      cause: error,
    })
  }
}

/** Parses the CA certificates and throws if any is invalid, because Node would silently ignore them and then trust no peer. */
function authoritiesIn(pem: Pem): X509Certificate[] {
  const pemBlocks = certificatesIn(pem.text)
  if (pemBlocks.length === 0) throw new RangeError(`${pem.label} contains no CA certificate`)
  return pemBlocks.map((text) => certificateIn({ ...pem, text }))
}

function keyIn({ label, text }: Pem): KeyObject {
  try {
    return createPrivateKey(text)
  } catch (error) {
    const isEncrypted = text.includes('ENCRYPTED')
    const why = isEncrypted
      ? 'it has a passphrase, which is not supported; remove it with "openssl pkey -in KEY -out NEW_KEY"'
      : messageOf(error)
    throw new RangeError(`${label} contains no readable private key: ${why}`, { cause: error })
  }
}

const sameContext = (one: Context, other: Context): boolean =>
  one.cert === other.cert && one.key === other.key && one.ca === other.ca
