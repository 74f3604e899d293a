// Remembers which hosts have loaded the slot map, and with which library (docs/internals/redis-port.md, "Cluster clients").
import type { KnownClient } from '../state/server-info.ts'
import type { Peers } from './peers.ts'

/** Beyond this many readers, the node forgets the reader that has not loaded the map for the longest time. */
const READERS_MAX = 10_000
const LIBRARY_LENGTH_MAX = 64

type Reader = Pick<KnownClient, 'address' | 'library'>

export class MapReaders {
  readonly #peers: Peers
  /** The most recent reader is last. */
  readonly #readers = new Set<string>()

  constructor(peers: Peers) {
    this.#peers = peers
    peers.serve('findMapReader', (reader) => (this.#readers.has(reader.toString()) ? Uint8Array.of(1) : null))
  }

  add(client: Reader): void {
    const reader = readerOf(client)
    this.#readers.delete(reader)
    this.#readers.add(reader)
    const [oldest = reader] = this.#readers
    if (this.#readers.size > READERS_MAX) this.#readers.delete(oldest)
  }

  /** Resolves with true if a node in reach has sent the slot map to this host and library. */
  async has(client: Reader): Promise<boolean> {
    const reader = readerOf(client)
    return (
      this.#readers.has(reader) || (await this.#peers.askAny('findMapReader', Buffer.from(reader))) !== null
    )
  }
}

/** A node that listens on `::` sees an IPv4 address with a prefix. */
const readerOf = ({ address, library }: Reader): string =>
  `${address.replaceAll(/^::ffff:|:\d+$/g, '')} ${library.slice(0, LIBRARY_LENGTH_MAX)}`
