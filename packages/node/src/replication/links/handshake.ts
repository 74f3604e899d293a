// Builds the hello frames with which this process identifies itself to its peers.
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

/** Number of possible run ids, large enough to rule out accidental collisions. */
const RUN_ID_RANGE = 2 ** 52

export interface PeerHandshakeDeps extends Pick<NodeContext, 'storage' | 'random'> {
  readonly level: { readonly supported: number; readonly known: number }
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
   * Generates a run id and persists it in the data directory before the first hello. Without the stored id, peers could not later
   * distinguish this directory from an old copy.
   */
  async begin(): Promise<void> {
    const { storage, random } = this.#deps
    const earlierRuns = readRunIds(storage)
    const runId = Math.floor(random.next() * RUN_ID_RANGE)
    await writeRunIds(storage, [[storage.identity.boot, runId, storage.recoveredPosition], ...earlierRuns])
    await storage.markPeerContact()
    this.#runIds = { runId, earlierRuns }
  }

  /** Returns the hello for a new link. The link's three connections send the same hello, except for `channel`. */
  hello(to: DirId | null): PeerHello {
    if (this.#runIds === null) throw new Error('cannot send a hello before the run id is assigned')
    this.#links += 1
    return {
      type: 'hello',
      protocolMin: PROTOCOL_VERSION_MIN,
      protocolMax: PROTOCOL_VERSION_MAX,
      features: peerFeatures(this.#deps.level.supported, this.#deps.level.known),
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
