// Makes the hellos with which this process introduces itself to its peers.
import {
  type DirId,
  type MapNode,
  type PeerHello,
  peerFeatures,
  PROTOCOL_VERSION_MAX,
  PROTOCOL_VERSION_MIN,
} from '@quorate/protocol'
import type { NodeContext } from '../../base/context.ts'
import { readRunIds, writeRunIds } from './run-ids.ts'
import type { LocalIdentity } from './peer-acceptor.ts'

/** Number of possible lives: so many that two never get the same by chance. */
const RUN_ID_RANGE = 2 ** 52

export interface PeerHandshakeDeps extends Pick<NodeContext, 'storage' | 'random'> {
  identity(): LocalIdentity
  ownNode(): MapNode
}

export class PeerHandshake {
  readonly #deps: PeerHandshakeDeps
  #runIds: Pick<PeerHello, 'runId' | 'earlierRuns'> | null = null
  #links = 0

  constructor(deps: PeerHandshakeDeps) {
    this.#deps = deps
  }

  get hasStarted(): boolean {
    return this.#runIds !== null
  }

  /**
   * Draws the number of this life and writes it into the data directory, before the first hello. If it were not there, peers could not tell
   * the directory from an old copy of it later.
   */
  async begin(): Promise<void> {
    const { storage, random } = this.#deps
    const earlierRuns = readRunIds(storage)
    const runId = Math.floor(random.next() * RUN_ID_RANGE)
    await writeRunIds(storage, [[storage.identity.boot, runId, storage.recoveredPosition], ...earlierRuns])
    await storage.markPeerContact()
    this.#runIds = { runId, earlierRuns }
  }

  /** Returns the hello of a new link. Its three connections say the same, but for their channel. */
  hello(to: DirId | null): PeerHello {
    if (this.#runIds === null) throw new Error('cannot send a hello before the run id is assigned')
    this.#links += 1
    return {
      type: 'hello',
      protocolMin: PROTOCOL_VERSION_MIN,
      protocolMax: PROTOCOL_VERSION_MAX,
      features: peerFeatures(),
      ...this.#deps.identity(),
      ...this.#deps.ownNode(),
      recoveredLog: this.#deps.storage.recoveredPosition,
      ...this.#runIds,
      to,
      channel: 'control',
      link: this.#links,
    }
  }
}
