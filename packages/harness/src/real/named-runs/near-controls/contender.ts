// The interface through which the `near-controls` run uses a store with client-side caching.

/** A minimal client that reads and writes single keys. */
export interface KeyClient {
  get(key: string): Promise<string | null>
  set(key: string, value: string): Promise<unknown>
  close(): unknown
}

export interface Contender {
  readonly name: string
  /** Starts one server in this directory. */
  start(directory: string): Promise<ContenderServer>
}

export interface ContenderServer {
  /** `host:port`. */
  readonly address: string
  /** Connects a client with the store's client-side cache, which reaches the server only through `address`. */
  connect(address: string): Promise<KeyClient>
  kill(): Promise<void>
}

/** Longer than the 60 s for which etcd blocks a write while a reader that caches the key is unreachable. */
export const WRITE_TIMEOUT_MS = 90_000
