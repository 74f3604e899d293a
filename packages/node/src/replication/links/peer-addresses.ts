// The addresses at which one peer may be. None is trusted: the node that answers must have the peer's directory (docs/internals/shards.md,
// "Finding a peer").

/** Source of an address: the shard map, the peer's own hello, another member's address hint, or a dial that reached the peer. */
type Source = 'map' | 'peer' | 'addressHint' | 'dial'

/** Failed addresses that are remembered, with the reason. */
const TRIED_MAX = 64

export class PeerAddresses {
  /** The newest address of each source, oldest first; never empty. */
  readonly #bySource: Map<Source, string>
  /** Failed addresses with the reason, in the order in which they were tried last. */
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

  /** Returns the address for the next dial: the likely ones in turn. */
  next(): string {
    const { candidates } = this
    const address = candidates[this.#dials % candidates.length]
    if (address === undefined) throw new Error('no address is known for the peer')
    this.#dials += 1
    return address
  }

  /** Records an address, which is dialled next. Returns false, and changes nothing, if that source has named it before. */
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
