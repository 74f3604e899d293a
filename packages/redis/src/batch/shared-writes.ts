// Sends the native writes of a batch. The SETs of one pinned database share a call, because they lie in one slot.
import {
  type AbortCheck,
  pinnedDatabaseOf,
  type RawClient,
  type RawWrite,
  REFUSED,
  type Refused,
  type Result,
} from '@quorate/protocol'
import { sharedAbortCheck } from './shared-abort.ts'

/** Writes of one slot that must be applied in their order. */
export interface WriteCall {
  readonly type: 'write'
  readonly writes: readonly [RawWrite, ...RawWrite[]]
  /** The size of the keys and values. */
  readonly bytes: number
  readonly isAborted: AbortCheck | undefined
  /** Gets `REFUSED` if the shard has refused writes to a pinned database or a full cache. They have had no effect. */
  readonly resolve: (results: readonly Result[] | Refused) => void
  readonly reject: (error: unknown) => void
}

/** A shared call takes at most half of its session's window, and fits into one section. */
const COMMANDS_MAX = 512
const BYTES_MAX = 524_288

interface SharedCall {
  readonly calls: WriteCall[]
  readonly writes: RawWrite[]
  bytes: number
}

export class SharedWrites {
  readonly #client: Pick<RawClient, 'writeInOrder'>

  constructor(client: Pick<RawClient, 'writeInOrder'>) {
    this.#client = client
  }

  /** The promises never reject. */
  send(calls: readonly WriteCall[]): Promise<void>[] {
    const requests: Promise<void>[] = []
    const open = new Map<number, SharedCall>()
    for (const call of calls) {
      const database = pinnedDatabaseOf(call.writes[0].key)?.number
      if (database === undefined) {
        // The client puts the calls of one turn into one request.
        requests.push(
          this.#client.writeInOrder(call.writes, false, call.isAborted).then(call.resolve, call.reject),
        )
        continue
      }
      let shared = open.get(database)
      if (shared === undefined || !fits(call, shared)) {
        if (shared !== undefined) requests.push(this.#sendShared(shared))
        open.set(database, (shared = { calls: [], writes: [], bytes: 0 }))
      }
      shared.calls.push(call)
      shared.writes.push(...call.writes)
      shared.bytes += call.bytes
    }
    for (const shared of open.values()) requests.push(this.#sendShared(shared))
    return requests
  }

  #sendShared({ calls, writes }: SharedCall): Promise<void> {
    const isAborted = sharedAbortCheck(calls, (call) => call.isAborted)
    return this.#client.writeInOrder(writes, true, isAborted).then(
      (results) => {
        let at = 0
        for (const call of calls)
          call.resolve(results === REFUSED ? results : results.slice(at, (at += call.writes.length)))
        return undefined
      },
      (error: unknown) => {
        for (const { reject } of calls) reject(error)
      },
    )
  }
}

const fits = (call: WriteCall, { writes, bytes }: SharedCall): boolean =>
  writes.length + call.writes.length <= COMMANDS_MAX && bytes + call.bytes <= BYTES_MAX
