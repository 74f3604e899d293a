// Answers the worker's queries from the leader's state, a few milliseconds of work at a time.
import assert from 'node:assert/strict'
import { limits, type ProgramEntry, valueLength } from '@quorate/protocol'
import { keyFromName, keyName, type ProgramRows, type ShardState } from '@quorate/state-machine'
import type { ProgramRequest } from '../../../base/requests.ts'
import type { ReplicaHost } from '../../../replication/group/host.ts'
import type { Replica } from '../../../replication/group/replica.ts'
import { executeRead } from '../../execute-read.ts'
import { fetchRows } from '../../fetch-rows.ts'
import type { QueryAnswer, WorkerQuery } from './messages.ts'
import { packRows } from './packed-rows.ts'
import { slotBitmap } from '../../moving-shard.ts'

/** An answer ends at 1 MiB of values. */
const ANSWER_BYTES = 1_048_576
/** Fetched rows wait here for the worker's next queries. Beyond 8 MiB, they are dropped before the next fetch. */
const KEPT_BYTES = 8_388_608

const noBytes = new Uint8Array(0)

/** Valid while the state does not change. The caller discards an answer that arrives later. */
export class QueryAnswers {
  readonly #host: ReplicaHost
  readonly #replica: Replica<ShardState>
  readonly #request: ProgramRequest
  readonly #state: ShardState
  readonly #base: number
  #rows: ProgramRows

  constructor(host: ReplicaHost, replica: Replica<ShardState>, request: ProgramRequest) {
    this.#host = host
    this.#replica = replica
    this.#request = request
    this.#state = replica.state
    this.#base = replica.raft.lastIndex
    this.#rows = this.#state.programRows()
  }

  /** False once the log has grown, or the replica has stopped leading. */
  get isCurrent(): boolean {
    const { isLeader, raft, state } = this.#replica
    return isLeader && state === this.#state && raft.lastIndex === this.#base
  }

  /** Resolves with null if the state has changed meanwhile. Rejects if the store fails or a row is invalid. */
  async to(query: WorkerQuery): Promise<QueryAnswer | null> {
    const { caller } = this.#request
    if (query.type === 'rows') return this.#rowsOf(query.names)
    if (query.type === 'keys') return this.#keysAfter(query)
    if (query.type === 'rights')
      return {
        type: 'rights',
        allowed: query.uses.map(([access, name]) => caller.may(access, keyFromName(name))),
      }
    const message = { kind: query.kind, channel: keyFromName(query.channel), payload: noBytes, key: null }
    return { type: 'receivers', count: caller.receivers(message) }
  }

  async #rowsOf(names: readonly string[]): Promise<QueryAnswer | null> {
    while (this.isCurrent) {
      const entries = this.#firstInMemory(names)
      if (entries.length > 0) return { type: 'rows', packed: packRows(entries) }
      if (this.#rows.fetchedBytes > KEPT_BYTES) this.#rows = this.#state.programRows()
      const rows = this.#rows
      const missing = names.map((name) => keyFromName(name)).filter((key) => rows.needsFetch(key))
      await fetchRows(this.#host, this.#replica, rows, missing)
    }
    return null
  }

  /** The values are views, so the caller packs them at once. */
  #firstInMemory(names: readonly string[]): (ProgramEntry | null)[] {
    const entries: (ProgramEntry | null)[] = []
    let bytes = 0
    for (const name of names) {
      const entry = bytes < ANSWER_BYTES ? this.#rows.read(keyFromName(name), name, true, 'view') : undefined
      if (entry === undefined) break
      entries.push(entry)
      bytes += entry === null ? 0 : valueLength(entry.value)
    }
    return entries
  }

  /** Scans at the log clock, because a later time could need a tick, which the shard holds back until the program has ended. */
  #keysAfter({ prefix, after }: Extract<WorkerQuery, { type: 'keys' }>): Promise<QueryAnswer | null> {
    const { slot, caller } = this.#request
    const slots = slotBitmap([slot])
    const range = { prefix: keyFromName(prefix), after: keyFromName(after), limit: limits.scanEntries }
    const scan = { group: this.#replica.group, slots, ...range, returns: 'keys' } as const
    return new Promise((resolve) => {
      executeRead(
        this.#host,
        this.#replica,
        { keys: [], scan, t: this.#state.clock },
        {
          answers: ([answer]) => {
            if (!this.isCurrent) return resolve(null)
            assert(answer?.type === 'applied' && answer.result.type === 'keys', 'the slot is not served')
            const { keys, next } = answer.result
            resolve({
              type: 'keys',
              keys: keys
                .filter(({ key }) => caller.may('read', key))
                .map(({ key, kind, isExpiring }) => ({ name: keyName(key), kind, isExpiring })),
              after: next === null ? null : keyName(next.after),
            })
          },
          tick: () => resolve(null),
          refused: () => resolve(null),
        },
      )
    })
  }
}
