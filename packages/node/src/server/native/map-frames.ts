// Encodes frames that carry the shard map: once for all clients, as a large map takes milliseconds.
import { encodeServerFrame, type ServerFrame, type ShardMap, type SlotEncoding } from '@quorate/protocol'

type Welcome = Extract<ServerFrame, { readonly type: 'welcome' }>

/** The frames of one node with its newest map. Connections share the bytes. */
export class MapFrames {
  #map: ShardMap | null = null
  readonly #pushes = new Map<SlotEncoding, Uint8Array>()
  /** Keyed by slot encoding and protocol version, which are the only differences between one node's welcome frames. */
  readonly #welcomes = new Map<string, Uint8Array>()

  push(map: ShardMap, form: SlotEncoding): Uint8Array {
    this.#follow(map)
    return this.#once(this.#pushes, form, () => encodeServerFrame({ type: 'map', map }, form))
  }

  welcome(welcome: Welcome, form: SlotEncoding): Uint8Array {
    this.#follow(welcome.map)
    const key = `${form} ${welcome.protocol}`
    return this.#once(this.#welcomes, key, () => encodeServerFrame(welcome, form))
  }

  #once<Key>(frames: Map<Key, Uint8Array>, key: Key, encode: () => Uint8Array): Uint8Array {
    const frame = frames.get(key) ?? encode()
    frames.set(key, frame)
    return frame
  }

  #follow(map: ShardMap): void {
    if (map === this.#map) return
    this.#map = map
    this.#pushes.clear()
    this.#welcomes.clear()
  }
}
