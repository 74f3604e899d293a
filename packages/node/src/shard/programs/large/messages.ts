// The messages between a leader and the worker that runs its large programs. They hold only data that can be cloned between threads.
import type { Lookups, ProgramEvents } from '@quorate/redis-commands'
import type {
  ChannelMessage,
  EntryClass,
  GroupId,
  LargeProgramLimits,
  ProgramAttempt,
  ProgramResult,
  ScannedKey,
} from '@quorate/protocol'
import type { NodeSettings } from '../../../base/settings.ts'
import type { ProgramCaller } from '../../../base/requests.ts'
import type { ProgramWrites } from '../program-growth.ts'
import type { ReplyRows } from './stored-reply.ts'

export interface LargeJob extends Pick<
  NodeSettings,
  'pageBytes' | 'rowBytes' | 'entryPartEffects' | 'sessionReplyBytes'
> {
  readonly group: GroupId
  readonly slot: number
  /** The applied index of the state that the program reads. */
  readonly base: number
  /** The time of the run on the log clock. */
  readonly now: number
  readonly clockLeadMs: number
  /** Null for a read-only program. */
  readonly attempt: ProgramAttempt | null
  readonly body: Uint8Array
  readonly seed: number
  readonly limits: LargeProgramLimits
  readonly collectionBytesMax: number
  readonly level: number
  readonly enabledEvents: number
  /** If true, the worker need not ask for the caller's rights. */
  readonly mayUseAllKeys: boolean
  readonly entryClass: EntryClass | undefined
}

export type RowAccess = 'read' | 'write'

/** Keys travel as their names, because cloning a view would copy the whole buffer behind it. */
export type WorkerQuery =
  | { readonly type: 'rows'; readonly names: readonly string[] }
  | { readonly type: 'keys'; readonly prefix: string; readonly after: string }
  | { readonly type: 'rights'; readonly uses: readonly (readonly [RowAccess, name: string])[] }
  | { readonly type: 'receivers'; readonly kind: ChannelMessage['kind']; readonly channel: string }

export interface ListedName {
  readonly name: string
  readonly kind: ScannedKey['kind']
  readonly isExpiring: boolean
}

export type QueryAnswer =
  /** The rows of the first keys, and of at least one (`packed-rows.ts`). */
  | { readonly type: 'rows'; readonly packed: Uint8Array }
  | { readonly type: 'keys'; readonly keys: readonly ListedName[]; readonly after: string | null }
  | { readonly type: 'rights'; readonly allowed: readonly boolean[] }
  | { readonly type: 'receivers'; readonly count: ReturnType<ProgramCaller['receivers']> }

export interface LargeWrites extends Omit<ProgramWrites, 'shrinks'> {
  readonly shrinks: Readonly<Record<'all' | 'pinned', boolean>>
}

export type LargeOutcome = { readonly lookups?: Lookups; readonly events?: ProgramEvents | undefined } & (
  | { readonly type: 'unchanged'; readonly result: ProgramResult }
  /** `payload` is the whole log entry. */
  | {
      readonly type: 'changed'
      readonly payload: Uint8Array
      readonly writes: LargeWrites
      /** Null if the reply stays in the session. `writes` leaves these rows out of its growth. */
      readonly reply: ReplyRows | null
    }
)

export type ToWorker = { readonly type: 'run'; readonly job: LargeJob } | QueryAnswer
/** A thread reports the size of its heap with each outcome. */
export type FromWorker = WorkerQuery | (LargeOutcome & { readonly heapBytes?: number })

/** Steps that ask the leader, and continue with its answer. */
export type Querying<Result> = Generator<WorkerQuery, Result, QueryAnswer>

/** Moves a large buffer to the other thread instead of copying it. A small one may be part of a pool. */
export const transferablesOf = (bytes: Uint8Array): ArrayBuffer[] =>
  bytes.length > 2 ** 19 ? [bytes.buffer as ArrayBuffer] : []
