// Names the flag to add or to remove when a node turns a command away. The client's own hints name options of `connect`.
import type { AccessFlags } from './access.ts'

const CA = '--tls-ca (or QUORATE_TLS_CA)'
const TOKEN = '--token-file (or QUORATE_TOKEN)'

/** Takes the text of a failure, because TLS, HTTP and the nodes give these reasons only as text. Returns null for any other reason. */
export function connectHint(reason: string, { tlsCa, tokenFile }: AccessFlags): string | null {
  const token = tokenFile === undefined ? 'QUORATE_TOKEN' : `--token-file ${tokenFile}`
  const hints: readonly (readonly [RegExp, string])[] = [
    [
      /speaks TLS only/,
      `the node uses TLS: give the certificate of its authority, such as ca.pem, with ${CA}`,
    ],
    [
      /does not speak TLS/,
      tlsCa === undefined
        ? 'the node runs without TLS: leave quorates:// out of the endpoints'
        : `the node runs without TLS: leave out ${CA}, and quorates:// in the endpoints`,
    ],
    [
      /unable to (?:verify the first|get (?:local )?issuer) certificate|self.signed certificate|certificate signature failure/,
      tlsCa === undefined
        ? `this machine does not know the node's authority: give its certificate, such as ca.pem, with ${CA}`
        : `another authority has signed the node's certificate: check --tls-ca ${tlsCa}`,
    ],
    [
      /does not match certificate's altnames/,
      'use a name that the certificate lists, or add this one with "quorate certificate node NAME --hosts"',
    ],
    [/certificate has expired/, 'renew the certificate with "quorate certificate node NAME"'],
    [/without a token/, `give a token with ${TOKEN}; "quorate token create" makes one`],
    [
      /token is unknown|not heard of that token|token is empty/,
      `check that ${token} holds a token of this cluster; "quorate token create" makes one`,
    ],
    [
      /could read the token/,
      `if the nodes use TLS, add ${CA}. Otherwise leave out ${token}, or set QUORATE_INSECURE_NETWORK=true if you trust the network`,
    ],
    [/^tls: /, `${CA} names a file with the certificate of the nodes' authority, such as ca.pem`],
    [
      /response: 200: \/healthz/,
      'this is an operator port (--http); --endpoints takes client ports (--listen)',
    ],
    [
      /unknown type of server frame/,
      'this may be a port for peers; --endpoints takes client ports (--listen)',
    ],
  ]
  return hints.find(([pattern]) => pattern.test(reason))?.[1] ?? null
}
