// Handles one client's requests for shard copies: checks permissions, tracks the client's open copies, and closes them.
import {
  type CopiedEntry,
  type CopyAnswer,
  type ShardCopyRequest,
  describeOverload,
  errorCodes,
  type GroupId,
  isOverloadReason,
  type OverloadReason,
  overloadReasons,
  type Right,
  isLongKey,
} from '@quorate/protocol'
import { isError, messageOf } from '@quorate/runtime'
import type { Caller } from '../../access/caller.ts'
import type { ServedShard, Service, ServedCopy } from '../service.ts'
import type { OverloadCounts, PlainErrorCode, Rejection } from '../../base/overloads.ts'

type Begin = Extract<ShardCopyRequest, { type: 'begin' }>
type Raise = Extract<ShardCopyRequest, { type: 'raise' }>

export interface CopyRequestsDeps {
  readonly service: Pick<Service, 'shard' | 'isMapped' | 'leaderHint' | 'copyShard' | 'raiseVersions'>
  /** Logs that the caller attempted something its token does not allow. */
  readonly denied: (caller: Caller, right: Right) => void
  /** Writes an audit line when the caller copies a whole shard or raises its versions. */
  readonly audit: (caller: Caller, request: Begin | Raise) => void
  /** Sends the newest shard map, unless the client has it. */
  readonly sendMap: () => void
  readonly overloads: OverloadCounts
  /** Whether the client announced `FEATURE_LONG_KEYS`. */
  readonly readsLongKeys: boolean
  /** Whether the client speaks `PROTOCOL_ENTRY_CLASSES`. Otherwise it gets all entries as plain ones. */
  readonly readsClasses: boolean
  /** Returns the message that explains why a remote client without a token cannot change the cluster. */
  readonly localOnlyMessage: () => string
}

type Refused = Extract<CopyAnswer, { type: 'refused' }>

/** The shard copies of one connection. They are closed when the connection closes. */
export class CopyRequests {
  readonly #deps: CopyRequestsDeps
  readonly #copies = new Map<number, ServedCopy>()
  #lastCopyId = 0
  #isClosed = false

  constructor(deps: CopyRequestsDeps) {
    this.#deps = deps
  }

  /** Never rejects: errors are returned in the answer. */
  async answer(request: ShardCopyRequest, caller: Caller): Promise<CopyAnswer> {
    try {
      if (request.type === 'begin') return await this.#begin(request, caller)
      if (request.type === 'raise') return await this.#raise(request, caller)
      const copy = this.#copies.get(request.copy)
      if (copy === undefined)
        return refusal('ARGUMENT_INVALID', 'no such shard copy is open on this connection')
      if (request.type === 'next' && mayCopy(caller)) return await this.#next(request.copy, copy)
      this.#end(request.copy, copy)
      // A `next` request reaches this point only if the token lost its rights while the copy was being read.
      return request.type === 'next' ? this.#deny(caller) : { type: 'ended' }
    } catch (error) {
      const code = codeIn(error)
      return isOverloadReason(code)
        ? this.#overloaded(code, messageOf(error))
        : refusal(code, messageOf(error))
    }
  }

  close(): void {
    this.#isClosed = true
    for (const [id, copy] of this.#copies) this.#end(id, copy)
  }

  /** A copy never omits a key, because the backup would look complete. */
  async #next(id: number, copy: ServedCopy): Promise<CopyAnswer> {
    const { entries, isLast } = await copy.next()
    const { readsLongKeys, readsClasses } = this.#deps
    if (readsLongKeys || !entries.some(({ key }) => isLongKey(key)))
      return { type: 'entries', entries: readsClasses ? entries : entries.map(asPlain), isLast }
    this.#end(id, copy)
    return refusal(
      'MIXED_VERSIONS',
      'the cluster has keys of over 1,024 bytes, which this version of quorate cannot back up: upgrade it',
    )
  }

  #end(id: number, copy: ServedCopy): void {
    this.#copies.delete(id)
    copy.close()
  }

  #deny(caller: Caller): CopyAnswer {
    this.#deps.denied(caller, 'read')
    return refusal('NOT_ALLOWED', 'copying a shard requires a token that can read all keys')
  }

  async #begin(request: Begin, caller: Caller): Promise<CopyAnswer> {
    const { group } = request
    if (!mayCopy(caller)) return this.#deny(caller)
    const { service } = this.#deps
    const shard = service.shard(group)
    if (shard === null)
      return this.#refuseWithLeaderHint(group, service.isMapped(group) ? 'NOT_LEADER' : 'WRONG_SHARD')
    const code = await confirmLeadership(shard)
    if (code !== null) return this.#refuseWithLeaderHint(group, code)
    this.#deps.audit(caller, request)
    const copy = await service.copyShard(group, request.slots)
    this.#lastCopyId += 1
    const id = this.#lastCopyId
    this.#copies.set(id, copy)
    // The client may have disconnected while the copy was being opened.
    if (this.#isClosed) this.#end(id, copy)
    const { clock, lastVersion, slots, count, bytes } = copy.content
    return { type: 'begun', copy: id, index: copy.index, clock, lastVersion, slots, count, bytes }
  }

  async #raise(request: Raise, caller: Caller): Promise<CopyAnswer> {
    const { rights, prefixes, name } = caller
    const missing = (['admin', 'write'] as const).find((right) => !rights.has(right))
    if (missing !== undefined || prefixes !== null) {
      this.#deps.denied(caller, missing ?? 'write')
      const message =
        name === null
          ? this.#deps.localOnlyMessage()
          : 'a restore requires a token with the admin and write rights for all keys'
      return refusal('NOT_ALLOWED', message)
    }
    this.#deps.audit(caller, request)
    const raised = await this.#deps.service.raiseVersions(request.group, request.ahead)
    if (typeof raised === 'string') return this.#refuseWithLeaderHint(request.group, raised)
    // Slots may have moved away before the versions were raised. The client needs the new map to raise the versions of their new shards
    // too.
    this.#deps.sendMap()
    return { type: 'raised', lastVersion: raised.lastVersion, clock: raised.clock }
  }

  #refuseWithLeaderHint(group: GroupId, code: Rejection): CopyAnswer {
    const answer = isOverloadReason(code)
      ? this.#overloaded(code)
      : refusal(code, messages[code] ?? 'this node cannot serve the request right now')
    return { ...answer, leader: this.#deps.service.leaderHint(group) }
  }

  /** The message carries the reason and the advice, so that clients of every version show them. */
  #overloaded(reason: OverloadReason, cause?: string): Refused {
    this.#deps.overloads.add(reason)
    const message = `${describeOverload(reason, cause)}; ${overloadReasons[reason].advice}`
    return { type: 'refused', code: 'OVERLOADED', leader: null, message }
  }
}

const asPlain = (entry: CopiedEntry): CopiedEntry => ({ ...entry, entryClass: undefined })

const mayCopy = ({ rights, prefixes }: Caller): boolean => rights.has('read') && prefixes === null

const messages: Readonly<Partial<Record<Rejection, string>>> = {
  NOT_LEADER: 'another node leads the shard',
  WRONG_SHARD: 'there is no such shard',
}

/**
 * Performs a linearizable read of no keys. Resolves with null once the node has confirmed its leadership of the shard and applied all
 * previously acknowledged writes, or otherwise with the refusal code.
 */
const confirmLeadership = (shard: ServedShard): Promise<Rejection | null> =>
  new Promise((resolve) => shard.read({ keys: [], answers: () => resolve(null), refused: resolve }, null))

const refusal = (code: PlainErrorCode, message: string): Refused => ({
  type: 'refused',
  code,
  leader: null,
  message,
})

/** Maps an error to a code that clients understand. Node.js and LevelDB errors also have a `code`, which must not be passed on. */
function codeIn(error: unknown): Rejection {
  const given = isError(error) && 'code' in error ? String(error.code) : ''
  if (isOverloadReason(given)) return given
  return (
    errorCodes.find((code): code is PlainErrorCode => code === given && code !== 'OVERLOADED') ??
    'REPLICA_STOPPED'
  )
}
