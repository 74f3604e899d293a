// Suggests which CLI flag to add or remove when a node rejects a connection. The client library's own hints refer to `connect` options
// instead.
import type { AccessFlags } from './access.ts'

const CA = '--tls-ca (or QUORATE_TLS_CA)'
const TOKEN = '--token-file (or QUORATE_TOKEN)'

/** Matches on the error message, because TLS, HTTP and the nodes report these causes only as text. Returns null if no hint applies. */
export function connectHint(reason: string, { tlsCa, tokenFile }: AccessFlags): string | null {
  const token = tokenFile === undefined ? 'QUORATE_TOKEN' : `--token-file ${tokenFile}`
  const hints: readonly (readonly [RegExp, string])[] = [
    [/speaks TLS only/, `the node uses TLS: pass its CA certificate, such as ca.pem, with ${CA}`],
    [
      /does not speak TLS/,
      tlsCa === undefined
        ? 'the node runs without TLS: remove quorates:// from the endpoints'
        : `the node runs without TLS: omit ${CA} and remove quorates:// from the endpoints`,
    ],
    [
      /unable to (?:verify the first|get (?:local )?issuer) certificate|self.signed certificate|certificate signature failure/,
      tlsCa === undefined
        ? `the node's CA is not trusted on this machine: pass the CA certificate, such as ca.pem, with ${CA}`
        : `the node's certificate was signed by a different CA: check --tls-ca ${tlsCa}`,
    ],
    [
      /does not match certificate's altnames/,
      'use a name that the certificate lists, or add this one with "quorate certificate node NAME --hosts HOSTS"',
    ],
    [/certificate has expired/, 'renew the certificate with "quorate certificate node NAME"'],
    [/without a token/, `pass a token with ${TOKEN}; create one with "quorate token create"`],
    [
      /token is unknown|not heard of that token|token is empty/,
      `check that ${token} holds a token for this cluster; create one with "quorate token create"`,
    ],
    [
      /could read the token/,
      `if the nodes use TLS, add ${CA}. Otherwise leave out ${token}, or set QUORATE_INSECURE_NETWORK=true if you trust the network`,
    ],
    [/^tls: /, `${CA} must point to the cluster's CA certificate, such as ca.pem`],
    [
      /response: 200: \/healthz/,
      'this is an operator port (--http); --endpoints takes client ports (--listen)',
    ],
    [/unknown type of server frame/, 'this may be a peer port; --endpoints takes client ports (--listen)'],
  ]
  return hints.find(([pattern]) => pattern.test(reason))?.[1] ?? null
}
