// The candidate addresses of one peer. No address is trusted: the responding node must present the peer's directory id
// (docs/internals/shards.md, "Finding a peer").
//
// The node tries the last working address, the address from the peer's hello, the last address hint, and the address in the map, newest
// first. After half a second it also sends a single hello to every address in `--bootstrap`, `--join` and the map that no other peer is
// linked at.
//
// When a peer calls, the node dials back at once. So if two nodes have moved, it is enough that one finds the other, and advertising a
// wrong address locks nobody out. A working link stays, whatever the map says. A node that finds its own address wrong in the map asks
// the meta leader to correct it.

/** Source of an address: the shard map, the peer's own hello, another member's address gossip, or a dial that reached the peer. */
type Source = 'map' | 'peer' | 'addressHint' | 'dial'

/** Maximum number of failed addresses to remember. */
const TRIED_MAX = 64

export class PeerAddresses {
  /** The newest address of each source, oldest first; never empty. */
  readonly #bySource: Map<Source, string>
  /** Failure reasons by address, least recently tried first. */
  readonly #tried = new Map<string, string>()
  #dials = 0

  constructor(mapped: string) {
    this.#bySource = new Map([['map', mapped]])
  }

  /** Newest first. */
  get candidates(): readonly string[] {
    return [...new Set([...this.#bySource.values()].toReversed())]
  }

  /** Addresses that failed since the peer was last reached. */
  get tried(): ReadonlyMap<string, string> {
    return this.#tried
  }

  /** Returns the address for the next dial, cycling through the candidates. */
  next(): string {
    const { candidates } = this
    const address = candidates[this.#dials % candidates.length]
    if (address === undefined) throw new Error('no address is known for the peer')
    this.#dials += 1
    return address
  }

  /** Records an address and makes it the next to dial. Returns false and changes nothing if it is already this source's current address. */
  add(source: Exclude<Source, 'dial'>, address: string): boolean {
    if (this.#bySource.get(source) === address) return false
    this.#put(source, address)
    return true
  }

  failed(address: string, reason: string): void {
    this.#tried.delete(address)
    this.#tried.set(address, reason)
    const [oldest] = this.#tried.keys()
    if (this.#tried.size > TRIED_MAX && oldest !== undefined) this.#tried.delete(oldest)
  }

  reached(address: string): void {
    this.#tried.clear()
    this.#put('dial', address)
  }

  #put(source: Source, address: string): void {
    this.#bySource.delete(source)
    this.#bySource.set(source, address)
    this.#dials = 0
  }
}
