// Persists the last run id seen from each other member. This lets the node recognise an old copy of a data directory even if all nodes
// restarted at the same time (rule 10).
//
// Peers store the newest process that they have seen of each directory. They also track the length of its log, every 50 ms, but only in
// memory. So they cannot recognise an old copy of a directory in three cases: the copy lacks less than 50 ms of writes; no reachable peer
// has heard from the original since the copy was made; or all peers have restarted since then, and the original has not.
import type { DirId } from '@quorate/protocol'
import { DamageError, isDiskFullError, type Storage } from '@quorate/storage'
import type { NodeContext } from '../../base/context.ts'
import { decodeRunFile, encodeRunFile } from './run-ids.ts'

/** Name of the file in the data directory that holds the newest run seen of each peer. */
const PEER_RUN_IDS_FILE = 'met'

export type PeerRunId = readonly [dirId: DirId, boot: number, life: number]

export interface PeerRunIdsDeps extends Pick<NodeContext, 'halt'> {
  readonly storage: Pick<Storage, 'readFile' | 'writeFile'>
}

export class PeerRunIds {
  readonly #deps: PeerRunIdsDeps
  #written: string | null = null

  constructor(deps: PeerRunIdsDeps) {
    this.#deps = deps
  }

  /**
   * Reads the file. A damaged file is treated as empty, because the run ids are learned again when the members reconnect. Throws a
   * `BadFrameError` for an unsupported format.
   */
  read(): readonly PeerRunId[] {
    try {
      const bytes = this.#deps.storage.readFile(PEER_RUN_IDS_FILE)
      return bytes === null ? [] : (decodeRunFile(PEER_RUN_IDS_FILE, bytes) as readonly PeerRunId[])
    } catch (error) {
      if (error instanceof DamageError) return []
      throw error
    }
  }

  /** Writes the run ids to the file if they have changed. */
  persist(runIds: readonly PeerRunId[]): void {
    const serialized = JSON.stringify(runIds)
    if (serialized === this.#written) return
    this.#written = serialized
    this.#deps.storage.writeFile(PEER_RUN_IDS_FILE, encodeRunFile(runIds)).catch((error: Error) => {
      if (!isDiskFullError(error)) return this.#deps.halt(error)
      // A full disk is not fatal: retry on the next call. Until then, the outdated file detects fewer old copies.
      if (this.#written === serialized) this.#written = null
    })
  }
}
