// The certificate, the key and the authorities of one side. Their files may be replaced at any time: new ones are taken up within seconds.
import { createPrivateKey, type KeyObject, X509Certificate } from 'node:crypto'
import { isIP } from 'node:net'
import { createSecureContext, rootCertificates, type SecureContextOptions } from 'node:tls'
import { type Clock, createRealClock, messageOf, type PemSource, type TlsOptions } from '@quorate/runtime'
import { type Chain, chainOf, daysLeftOf, chainProblems } from './chain.ts'
import { certificatesIn, type Pem, readPem } from './pem.ts'

/** To whom the own certificate is shown, and what is told of files that were replaced. */
export interface CredentialsUse {
  /** It is looked at as these would. Undefined: nobody looks at it. */
  readonly presentedTo?: 'nodes' | 'clients'
  /** The authorities that those trust, where this side itself needs none. Undefined: public ones, and perhaps others. */
  readonly trusted?: PemSource | undefined
  readonly taken?: () => void
  /** The new files do not fit, or nobody would believe them, and those from before are used on. Called once for each reason. */
  readonly refused?: (reason: string) => void
}

/** How often files are looked at. */
export const RELOAD_MS = 2_000

interface Loaded {
  readonly context: SecureContextOptions
  /** Null without an own certificate. */
  readonly chain: Chain | null
}

export class Credentials {
  readonly #options: TlsOptions
  readonly #use: CredentialsUse
  #loaded: Loaded
  readonly #clock: Clock
  #checkedAt: number
  #refusal = ''

  /** @throws RangeError that names the file which cannot be read, is something else, or does not fit the others. */
  constructor(options: TlsOptions, use: CredentialsUse = {}, clock: Clock = createRealClock()) {
    this.#options = options
    this.#clock = clock
    this.#checkedAt = clock.monotonicMs()
    this.#use = use
    this.#loaded = load(options, use)
  }

  /** Stays the same object as long as nothing has changed. Looks at the files at most every `RELOAD_MS`. */
  get context(): SecureContextOptions {
    const now = this.#clock.monotonicMs()
    if (now - this.#checkedAt < RELOAD_MS) return this.#loaded.context
    this.#checkedAt = now
    try {
      const found = load(this.#options, this.#use, this.#loaded)
      if (found !== this.#loaded) {
        const [objection] = this.#problemsOf(found)
        // What nobody believed before can only become better.
        if (objection !== undefined && this.objections.length === 0) throw new RangeError(objection)
        this.#loaded = found
        this.#use.taken?.()
      }
      this.#refusal = ''
    } catch (error) {
      // Whoever replaces two files does so one after the other.
      const refusal = messageOf(error)
      if (refusal !== this.#refusal) this.#use.refused?.(refusal)
      this.#refusal = refusal
    }
    return this.#loaded.context
  }

  /** For how many days the own certificate still holds, with those between it and its authority; Infinity without one. */
  get daysLeft(): number {
    const { chain } = this.#loaded
    return daysLeftOf(chain === null ? [] : [chain.leaf, ...chain.intermediates], this.#clock.wallMs())
  }

  /** The same for the authority; Infinity if it is not known. Nobody believes a certificate for longer. */
  get authorityDaysLeft(): number {
    const authority = this.#loaded.chain?.authority
    return daysLeftOf(authority == null ? [] : [authority], this.#clock.wallMs())
  }

  /** Why the others will not believe the own certificate, as sentences. */
  get objections(): readonly string[] {
    return this.#problemsOf(this.#loaded)
  }

  /** Returns true if the own certificate is for this host; also without one. */
  matchesHost(host: string): boolean {
    const own = this.#loaded.chain?.leaf
    if (own === undefined) return true
    return (isIP(host) === 0 ? own.checkHost(host, { subject: 'never' }) : own.checkIP(host)) !== undefined
  }

  #problemsOf({ chain }: Loaded): readonly string[] {
    const { presentedTo } = this.#use
    return chain === null || presentedTo === undefined
      ? []
      : chainProblems(chain, presentedTo, this.#clock.wallMs())
  }
}

/** Returns `before` if the files say the same as then. */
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
  if (before !== undefined && sameContext(given, before.context)) return before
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

interface LeafCertificate {
  readonly certificate: X509Certificate
  /** All certificates of the file, the own one first, as TLS sends them. */
  readonly text: string
}

/** Finds the certificate of the key. Some authorities write those that have signed it before it. */
function leafFirst(
  cert: Pem,
  keyPem: Pem,
): { readonly own: LeafCertificate; readonly others: readonly X509Certificate[] } {
  const first = certificateIn(cert)
  const key = keyIn(keyPem)
  if (first.checkPrivateKey(key)) {
    const others = certificatesIn(cert.text).slice(1)
    // What cannot be read is found by OpenSSL, which reads all of it.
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

/** Lets OpenSSL read all of it, as each connection does: a file may be whole only as far as its first certificate. */
function checked(context: SecureContextOptions): SecureContextOptions {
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

/** Node takes authorities that it cannot read for none, and then trusts nobody. */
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

const sameContext = (one: SecureContextOptions, other: SecureContextOptions): boolean =>
  one.cert === other.cert && one.key === other.key && one.ca === other.ca
