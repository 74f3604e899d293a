// Makes the hellos with which this process introduces itself to its peers.
import {
  type DirId,
  type MapNode,
  type PeerHello,
  peerFeatures,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import type { NodeContext } from '../context.ts'
import { readLives, writeLives } from './lives.ts'
import type { OwnIdentity } from './peer-acceptor.ts'

/** Number of possible lives: so many that two never get the same by chance. */
const LIVES = 2 ** 52

export interface PeerHandshakeDeps extends Pick<NodeContext, 'storage' | 'random'> {
  identity(): OwnIdentity
  ownNode(): MapNode
}

export class Greeting {
  readonly #deps: PeerHandshakeDeps
  #life: Pick<PeerHello, 'life' | 'earlierLives'> | null = null
  #links = 0

  constructor(deps: PeerHandshakeDeps) {
    this.#deps = deps
  }

  get hasBegun(): boolean {
    return this.#life !== null
  }

  /**
   * Draws the number of this life and writes it into the data directory, before the first hello. If it were not there, peers could not tell
   * the directory from an old copy of it later.
   */
  async begin(): Promise<void> {
    const { storage, random } = this.#deps
    const earlierLives = readLives(storage)
    const life = Math.floor(random.next() * LIVES)
    await writeLives(storage, [[storage.identity.boot, life, storage.recoveredPosition], ...earlierLives])
    await storage.spoken()
    this.#life = { life, earlierLives }
  }

  /** Returns the hello of a new link. Its three connections say the same, but for their channel. */
  hello(to: DirId | null): PeerHello {
    if (this.#life === null) throw new Error('cannot send a hello before the run id is assigned')
    this.#links += 1
    return {
      type: 'hello',
      protocolMin: PROTOCOL_VERSION_MIN,
      protocolMax: PROTOCOL_VERSION_MAX,
      features: peerFeatures(),
      ...this.#deps.identity(),
      ...this.#deps.ownNode(),
      recoveredLog: this.#deps.storage.recoveredPosition,
      ...this.#life,
      to,
      channel: 'control',
      link: this.#links,
    }
  }
}
