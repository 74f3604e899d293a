// A store with a cache in its client, as the run `near-controls` uses it.

/** A program that uses one key. */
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

/** Longer than the 60 s for which etcd lets a write wait for a silent reader. */
export const WRITE_TIMEOUT_MS = 90_000
