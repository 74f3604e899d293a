// Explains why this node rejected a peer's certificate. OpenSSL provides only an error code, and Node sends the peer no reason at all.

const descriptions: Readonly<Record<string, string>> = {
  INVALID_PURPOSE: 'its extended key usage lacks clientAuth, or its key usage lacks digitalSignature',
  CERT_HAS_EXPIRED: 'it or its CA has expired',
  CERT_NOT_YET_VALID: 'it is not valid yet: check the clocks',
  UNABLE_TO_GET_ISSUER_CERT: 'an intermediate certificate is missing',
  UNABLE_TO_GET_ISSUER_CERT_LOCALLY: 'it is not signed by a CA that this node trusts',
  UNABLE_TO_VERIFY_LEAF_SIGNATURE: 'it is not signed by a CA that this node trusts',
  DEPTH_ZERO_SELF_SIGNED_CERT: 'it is self-signed',
  SELF_SIGNED_CERT_IN_CHAIN: 'this node does not trust its root CA',
  CERT_SIGNATURE_FAILURE: 'it is signed by a different CA with the same name',
  INVALID_CA: 'its issuer is not a CA',
}

/** Turns an OpenSSL verification error code into a readable message. */
export const certificateRefusal = (code: string): string =>
  `its certificate was rejected: ${descriptions[code] === undefined ? code : `${descriptions[code]} (${code})`}`
