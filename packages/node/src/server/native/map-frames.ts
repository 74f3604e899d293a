// Encodes the frames that carry the shard map once for all clients, because encoding a large map takes milliseconds.
import { encodeServerFrame, type ServerFrame, type ShardMap, type SlotEncoding } from '@quorate/protocol'

type Welcome = Extract<ServerFrame, { readonly type: 'welcome' }>

/** Caches the encoded frames for the node's newest map. All connections share the bytes. */
export class MapFrames {
  #map: ShardMap | null = null
  readonly #pushes = new Map<SlotEncoding, Uint8Array>()
  /** Keyed by slot encoding and protocol version, the only ways in which one node's welcome frames differ. */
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
