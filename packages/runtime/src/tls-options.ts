/** PEM text, or the path of a PEM file. The file may be replaced at any time and is then reloaded. */
export type PemSource = string | Uint8Array

/** An endpoint's TLS identity and trusted authorities. */
export interface TlsOptions {
  /** This side's certificate, followed by any intermediate certificates. */
  readonly cert?: PemSource
  /** The private key of `cert`. */
  readonly key?: PemSource
  /** Certificates of the trusted authorities. Default: the public authorities that Node trusts. */
  readonly ca?: PemSource
}

/** Supplies the PEM texts for the next connection. */
export interface TlsContextSource {
  /** The same object until the files change. */
  readonly context: { readonly cert?: string; readonly key?: string; readonly ca?: string }
}
