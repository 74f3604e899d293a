// Adds the password and the certificates of the flags to the URL of one end of a copy.
import { readFileSync } from 'node:fs'
import process from 'node:process'
import { createSecureContext, type SecureContext } from 'node:tls'
import { decodeText, messageOf } from '@quorate/runtime'
import { mayBeKey } from '@quorate/transport'
import { UsageError } from '../exit-code.ts'
import { type End, parseRedisUrl, type RedisUrl } from './redis-url.ts'

export type EndFlags = Partial<Record<`${End}${'PasswordFile' | 'Ca' | 'Cert' | 'Key'}`, string>>

/**
 * A password in a file goes first, then one in the URL, then one in the environment. Without any of them, the name in `redis://NAME@HOST`
 * is the password. With one of them, it is the user.
 */
export function resolveEnd(end: End, text: string, flags: EndFlags): RedisUrl {
  const url = parseRedisUrl(text, end)
  const passwordFile = flags[`${end}PasswordFile`]
  const password =
    (passwordFile === undefined ? url.password : readText(passwordFile).trim()) ??
    process.env[`QUORATE_${end.toUpperCase()}_PASSWORD`] ??
    null
  const secureContext = secureContextOf(url, flags)
  return {
    ...url,
    // A CA in a flag overrides `ssl_cert_reqs=none`, because the flag would otherwise have no effect.
    verifiesServer: url.verifiesServer || flags[`${end}Ca`] !== undefined,
    ...(password === null && url.hasLoneName
      ? { user: '', password: url.user }
      : { password, hasLoneName: false }),
    ...(secureContext !== null && { secureContext }),
  }
}

/** A flag goes before the URL's parameter for the same file. */
function secureContextOf({ end, isTls, tlsFiles }: RedisUrl, flags: EndFlags): SecureContext | null {
  const files = {
    ca: flags[`${end}Ca`] ?? tlsFiles.ca ?? undefined,
    cert: flags[`${end}Cert`] ?? tlsFiles.cert ?? undefined,
    key: flags[`${end}Key`] ?? tlsFiles.key ?? undefined,
  }
  const [given] = Object.entries(files).find(([, file]) => file !== undefined) ?? []
  if (given === undefined) return null
  if (!isTls) throw new UsageError(`--${end}-${given} needs a rediss:// URL as ${end.toUpperCase()}`)
  if (files.key !== undefined && files.cert === undefined)
    throw new UsageError(`--${end}-key needs --${end}-cert`)
  // One file may hold both the certificate and its key.
  const [ca, cert, key] = [files.ca, files.cert, files.key ?? files.cert].map((file) =>
    file === undefined ? undefined : readText(file),
  )
  if (ca !== undefined && !ca.includes('CERTIFICATE-----'))
    throw new UsageError(`--${end}-ca holds no certificate in PEM`)
  try {
    return createSecureContext({ ca, cert, key })
  } catch (error) {
    throw new UsageError(
      `cannot use --${end}-cert and --${end}-key: ${messageOf(error)}`,
      'pass a certificate and its private key, both in PEM, and the key without a passphrase',
    )
  }
}

function readText(file: string): string {
  if (mayBeKey(file)) throw new UsageError('cannot read a file: pass its path, not its content')
  try {
    return decodeText(readFileSync(file))
  } catch (error) {
    throw new UsageError(`cannot read ${file}: ${messageOf(error)}`)
  }
}
