// The port through which host names are resolved.

export interface HostAddress {
  readonly address: string
  readonly family: number
}

export interface NameService {
  /** Asks the system's resolver. The query holds a thread of libuv until it ends, and cannot be cancelled. */
  query(host: string): Promise<HostAddress[]>
  /** Resolves with true if the name server promptly has an address for the host. Holds no thread, and never rejects. */
  probe(host: string): Promise<boolean>
}
