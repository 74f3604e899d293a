// An entry of the naive model, and the rules that concern one entry alone.
import type { Condition, EntryClass, Value } from '@quorate/protocol'

export interface ModelEntry {
  readonly value: Value
  readonly version: number
  /** 0 = none. */
  readonly deadline: number
  /** Written with `evict: false`. */
  readonly pinned: boolean
  readonly entryClass: EntryClass | undefined
}

export const onlyKept = (before: ModelEntry | undefined) =>
  before?.entryClass === 'kept' ? 'kept' : undefined

/** Returns true if the entry counts towards the shard's kept entries. The scenarios have no collections. */
export const isKept = ({ pinned, entryClass, value }: ModelEntry): boolean =>
  !pinned &&
  (entryClass === 'kept' || (value.type === 'bytes' && Buffer.from(value.bytes).includes('quorateLimit')))

export const isMet = (condition: Condition, before: ModelEntry | undefined): boolean =>
  ({
    always: true,
    ifAbsent: before === undefined,
    ifPresent: before !== undefined,
    ifVersion: condition.type === 'ifVersion' && before?.version === condition.version,
  })[condition.type]

export const isSpared = (command: object, { entryClass }: ModelEntry): boolean =>
  'ifLoaded' in command && command.ifLoaded === true && entryClass !== 'loaded'
