// The TLS settings of `quorate serve`.
import { parseDirectory } from '../usage/arguments.ts'
import { type EffectiveConfig, checkAllOrNone } from '../config/effective.ts'
import type { Setting } from '../config/setting.ts'

const file = (path: string, flag: string, description: string): Setting => ({
  path: `tls.${path}`,
  flags: `--tls-${flag} <file>`,
  description,
  variable: `QUORATE_TLS_${flag.replaceAll('-', '_').toUpperCase()}`,
  parse: parseDirectory,
})

export const tlsSettings: readonly Setting[] = [
  file('cert', 'cert', 'PEM certificate of this node; turns on TLS on all ports'),
  file('key', 'key', 'private key for --tls-cert'),
  file('ca', 'ca', 'certificate of the CA that signed the certificates of all nodes'),
  file(
    'peerCert',
    'peer-cert',
    'separate certificate for the peer port, if --tls-cert comes from a public CA',
  ),
  file('peerKey', 'peer-key', 'private key for --tls-peer-cert'),
  file('peerCa', 'peer-ca', 'certificate of the CA that signed the peer certificates'),
  {
    path: 'tls.optional',
    flags: '--tls-optional',
    description: 'also allow connections without TLS, while you turn on TLS node by node',
    variable: 'QUORATE_TLS_OPTIONAL',
  },
  {
    path: 'tokens',
    flags: '--tokens',
    description: 'require a token from "quorate token create"',
    variable: 'QUORATE_TOKENS',
  },
]

/** @throws UsageError if a certificate is given without its key or CA, or if a given file would not be used. */
export function checkTlsSettings(effective: EffectiveConfig): void {
  const given = new Map(
    effective.all.flatMap(({ setting, value, source }) =>
      value === undefined ? [] : [[setting.path, source]],
    ),
  )
  const hasPeers = given.has('tls.peerCert')
  checkAllOrNone(effective, ['tls.peerCert', 'tls.peerKey', 'tls.peerCa'])
  checkAllOrNone(effective, ['tls.cert', 'tls.key'])
  if (given.has('tls.optional')) checkAllOrNone(effective, ['tls.optional', 'tls.cert'])
  if (hasPeers) checkAllOrNone(effective, ['tls.cert', 'tls.peerCert'])
  // Accept a CA without a certificate if it comes from QUORATE_TLS_CA. Users set that variable for their clients too, and must still be
  // able to start a node without TLS.
  else if (given.has('tls.cert') || given.get('tls.ca') !== 'environment QUORATE_TLS_CA')
    checkAllOrNone(effective, ['tls.cert', 'tls.ca'])
}
