// Names the cause and the way out if a server cannot be reached, or refuses the first commands.
import { QuorateError } from '@quorate/protocol'
import { messageOf } from '@quorate/runtime'
import { formatAddress, type RedisUrl } from './redis-url.ts'
import { KeyError } from './resp.ts'

/** By the code of an error reply. */
const hintsOfReplies: Readonly<Record<string, string>> = {
  LOADING: 'run the command again when the server has loaded its data',
  BUSY: 'run the command again when the script has ended, or stop the script with SCRIPT KILL',
  MASTERDOWN: 'name the primary, or wait until this replica has a link to it',
  DENIED: 'run the command on the machine of the server, or give the server a password',
}

export function connectError(url: RedisUrl, error: unknown): QuorateError {
  if (!(error instanceof KeyError)) {
    const code = error instanceof Error ? (error.cause as NodeJS.ErrnoException | undefined)?.code : undefined
    const [reason, hint] = explainSocketError(url, code ?? '')
    const message = reason === null ? messageOf(error) : `${formatAddress(url)}: ${reason}`
    return new QuorateError('CANNOT_CONNECT', 'not-done', message, { hint })
  }
  // A server that lacks AUTH repeats the arguments in its error.
  const message = `${formatAddress(url)}: ${error.message.replace(/, with args.*/s, '')}`
  const isDenied =
    ['NOAUTH', 'WRONGPASS'].includes(error.code) || error.isGeneric(/password|auth|wrong number of arg/i)
  const hint = isDenied ? passwordHint(url, error) : (hintsOfReplies[error.code] ?? genericHint(error))
  return new QuorateError(isDenied ? 'NOT_ALLOWED' : 'CANNOT_CONNECT', 'not-done', message, { hint })
}

function passwordHint({ end, password }: RedisUrl, error: KeyError): string {
  if (password === null) return `pass the password or token with --${end}-password-file`
  if (error.isGeneric(/wrong number of arg/i))
    return 'this server has no users; leave the user out of the URL'
  return error.isGeneric(/without any password|no password is set|unknown command/i)
    ? `the server needs no password; leave it out, also from QUORATE_${end.toUpperCase()}_PASSWORD`
    : `check the password or token, which --${end}-password-file can pass; an ACL user goes into the URL, as in redis://USER@HOST`
}

const genericHint = (error: KeyError): string =>
  error.isGeneric(/TLS/)
    ? 'begin the URL with rediss://'
    : 'correct that at the server, and run the command again'

/** `code` is that of Node's error. The reason is null if the error's own message will do. */
function explainSocketError(
  { end, isTls, clusterHost }: RedisUrl,
  code: string,
): [reason: string | null, hint: string] {
  const certificateFlags = `--${end}-cert and --${end}-key`
  if (code.endsWith('ALERT_CERTIFICATE_REQUIRED'))
    return ['the server asks for a client certificate', `pass one with ${certificateFlags}`]
  if (/ALERT_(?:UNKNOWN_CA|DECRYPT_ERROR|\w*CERTIFICATE)/.test(code))
    return [
      'the server does not accept the client certificate',
      `pass a valid one that the server's tls-ca-cert-file has signed, with ${certificateFlags}`,
    ]
  if (code === 'ERR_TLS_CERT_ALTNAME_INVALID')
    return [
      null,
      'name the server in the URL as its certificate does; an entry in /etc/hosts can supply that name',
    ]
  if (/SELF_SIGNED|^UNABLE_TO_/.test(code))
    return [null, `pass the certificate of the server's authority with --${end}-ca`]
  if (code.startsWith('CERT_'))
    return [null, "renew the server's certificate, or correct this machine's clock"]
  if (clusterHost !== undefined)
    return [null, 'the cluster lists this node; run the command where this address can be reached']
  if (/^E(?:CONNREFUSED|NOTFOUND|AI_AGAIN|HOSTUNREACH|NETUNREACH|TIMEDOUT)$/.test(code))
    return [null, 'check the host, the port and any firewall']
  return isTls
    ? [
        null,
        `check that the port uses TLS; if the server asks for a client certificate, pass ${certificateFlags}`,
      ]
    : [null, 'check the port; if it uses TLS, begin the URL with rediss://']
}
