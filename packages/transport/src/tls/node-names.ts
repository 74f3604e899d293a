// Extracts node names from a certificate's subject alternative names. `URI:quorate:node:n1` authenticates the node `n1`, and
// `quorate:node:*` authenticates any node.
import type { X509Certificate } from 'node:crypto'

/** The prefix of a URI that identifies a node. */
export const NODE_URI = 'quorate:node:'

/** Returns the node names in the certificate, where `*` matches any node. The list is empty for a client's certificate. */
export function nodeNamesIn({ subjectAltName = '' }: Pick<X509Certificate, 'subjectAltName'>): string[] {
  // Node.js quotes any name that contains a comma. Drop quoted names, because splitting could mistake them for several names.
  const names = subjectAltName.replaceAll(/"(?:[^"\\]|\\.)*"/g, '').split(', ')
  return names.flatMap((name) => decoded(/^URI:quorate:node:([!-~]+)$/.exec(name)?.[1] ?? ''))
}

/** Percent-decodes a node name, because the names of embedded nodes may contain any character. */
function decoded(name: string): string[] {
  try {
    return name === '' ? [] : [decodeURIComponent(name)]
  } catch {
    return []
  }
}
