// Asks the nodes whether a client has subscribed to sharded channels at the node that has their slots.
//
// Neither the time since the change nor an SSUBSCRIBE at the old node proves that, and a busy client needs hundreds of milliseconds to
// subscribe again. Until the answer is yes, the old node repeats messages rather than lose them.
import type { Peers } from './peers.ts'

/** Resolves with the number of subscriptions of the origin for each channel, or with null if the port has none. Names are in Latin-1. */
type SubscriptionCounter = (origin: string, channels: readonly string[]) => Promise<number[] | null>

export class ShardedSubscriptions {
  /** The counters of this node's open ports. */
  readonly ports: Set<SubscriptionCounter> = new Set()
  readonly #peers: Peers

  constructor(peers: Peers) {
    this.#peers = peers
    peers.serve('countSubscriptions', async (request) => {
      const [origin = '', ...channels] = JSON.parse(request.toString()) as string[]
      const counts = await this.#countHere(origin, channels)
      return counts.length === 0 ? null : Buffer.from(JSON.stringify(counts))
    })
  }

  /** A node that is out of reach counts no subscription. */
  async count(origin: string, channels: readonly string[]): Promise<number[]> {
    const responses = await this.#peers.askAll(
      'countSubscriptions',
      Buffer.from(JSON.stringify([origin, ...channels])),
    )
    const ofPeers = responses.flatMap((response) => JSON.parse(response.toString()) as number[][])
    const all = [...ofPeers, ...(await this.#countHere(origin, channels))]
    // A sum would count a client twice while two nodes claim a slot.
    return channels.map((_, at) => Math.max(0, ...all.map((counts) => counts[at] ?? 0)))
  }

  async #countHere(origin: string, channels: readonly string[]): Promise<number[][]> {
    const counts = await Promise.all([...this.ports].map((count) => count(origin, channels)))
    return counts.filter((one) => one !== null)
  }
}
