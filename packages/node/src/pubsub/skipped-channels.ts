// The channels on which this node has lately published without forwarding to one peer, because it knew of no subscriber there
// (docs/internals/pubsub.md, "Delivery or disconnection").
import { type PubSubChannel, unpooled } from '@quorate/protocol'
import { keyName } from '@quorate/state-machine'

/** Two generations of this size are kept. Each holds thousands of ordinary names, and both fit one frame. */
const GENERATION_BYTES = 262_144
const CHANNEL_OVERHEAD_BYTES = 32

interface Generation {
  /** For each name, the newest heartbeat to the peer when the last message was skipped. */
  readonly names: Readonly<
    Record<PubSubChannel['kind'], Map<string, { name: Uint8Array; heartbeat: number }>>
  >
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

  add({ kind, channel }: PubSubChannel, heartbeat: number): void {
    if (this.#young.bytes >= GENERATION_BYTES) {
      this.#forgotten = Math.max(this.#forgotten, this.#old.heartbeat)
      this.#old = this.#young
      this.#young = newGeneration()
    }
    const [young, id] = [this.#young, keyName(channel)]
    const known = young.names[kind].get(id)
    young.heartbeat = heartbeat
    if (known !== undefined) return void (known.heartbeat = heartbeat)
    young.names[kind].set(id, { name: unpooled(channel), heartbeat })
    young.bytes += CHANNEL_OVERHEAD_BYTES + channel.length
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
        for (const one of names[kind].values())
          if (one.heartbeat >= heartbeat) channels.push({ kind, channel: one.name })
    return channels
  }
}
