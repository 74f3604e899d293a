// The channels on which this node has lately published without forwarding to one peer, because it knew of no subscriber there
// (docs/internals/pubsub.md, "Delivery or disconnection").
import type { PubSubChannel } from '@quorate/protocol'
import { keyFromName } from '@quorate/state-machine'

/** Two generations of this size are kept. Each holds thousands of ordinary names, and both fit one frame. */
const GENERATION_BYTES = 262_144
const CHANNEL_OVERHEAD_BYTES = 32

interface Generation {
  /** For each name, the newest heartbeat to the peer when the last message was skipped. */
  readonly names: Readonly<Record<PubSubChannel['kind'], Map<string, number>>>
  bytes: number
  /** The highest heartbeat in `names`, or -1. */
  heartbeat: number
}

const newGeneration = (): Generation => ({
  names: { channel: new Map(), sharded: new Map() },
  bytes: 0,
  heartbeat: -1,
})

export class SkippedChannels {
  #young = newGeneration()
  #old = newGeneration()
  /** Invariant: every message that was skipped after a later heartbeat than this has its channel in a generation. */
  #forgotten: number
  /** What was skipped before this heartbeat precedes all of the peer's subscriptions. */
  #earliest = 0

  constructor(forgotten: number) {
    this.#forgotten = forgotten
  }

  /** `name` is the `keyName` of the channel, which the peers share. */
  add(kind: PubSubChannel['kind'], name: string, heartbeat: number): void {
    if (this.#young.bytes >= GENERATION_BYTES) {
      this.#forgotten = Math.max(this.#forgotten, this.#old.heartbeat)
      this.#old = this.#young
      this.#young = newGeneration()
    }
    const young = this.#young
    const names = young.names[kind]
    const { size } = names
    if (names.set(name, heartbeat).size > size) young.bytes += CHANNEL_OVERHEAD_BYTES + name.length
    young.heartbeat = heartbeat
  }

  discardBefore(heartbeat: number): void {
    this.#earliest = Math.max(this.#earliest, heartbeat)
  }

  /** Returns the channels that were skipped after the heartbeat was sent, or null if some of them are forgotten. */
  since(asked: number): PubSubChannel[] | null {
    const heartbeat = Math.max(asked, this.#earliest)
    if (this.#forgotten >= heartbeat) return null
    const channels: PubSubChannel[] = []
    for (const { names } of [this.#old, this.#young])
      for (const kind of ['channel', 'sharded'] as const)
        for (const [name, skippedAt] of names[kind])
          if (skippedAt >= heartbeat) channels.push({ kind, channel: keyFromName(name) })
    return channels
  }
}
