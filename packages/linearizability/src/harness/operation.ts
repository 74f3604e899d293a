// One line of the `history.jsonl` that the harness writes (docs/contributing/harness.md, "Histories of the harness").
import { HistoryError } from '../history/history-error.ts'
import { type Fields, outcome, processName, show, string, time } from '../history/record.ts'

const KINDS = ['get', 'set', 'cas', 'incr', 'del', 'touch', 'persist', 'evict'] as const

/** The members that the checker needs of the harness's `Operation`, which documents them. */
export interface Operation {
  readonly process: string
  readonly type: 'ok' | 'fail' | 'info'
  readonly f: (typeof KINDS)[number]
  readonly key: string
  readonly argument: string | number | null
  readonly ttl?: number
  readonly how?: 'lease' | 'stale'
  readonly isFromMemory?: true
  readonly inPage?: true
  readonly expectedVersion: number | null
  readonly applied: boolean
  readonly seen: Seen | null
  readonly callMs: number
  readonly returnMs: number | null
  readonly position: OperationPosition | null
}

export interface Seen {
  readonly value: string | number | null
  readonly version: number | null
}

export interface OperationPosition {
  readonly epoch: number
  readonly version: number
  readonly t: number
}

export type Positioned = Operation & { readonly position: OperationPosition }

export const isPositioned = (operation: Operation): operation is Positioned => operation.position !== null

/** The checker's own format requires `call` and ignores unknown members, so no valid line of that format matches. */
export const isHarnessLine = (fields: Fields): boolean => 'callMs' in fields && !('call' in fields)

/** Validates a line. Throws `HistoryError` with the line's number and the field. */
export function parseOperation(fields: Fields, line: number): Operation {
  const demand = (field: string, isValid: boolean, expected: string): void => {
    if (!isValid) throw new HistoryError(line, field, `expected ${expected}, got ${show(fields[field])}`)
  }
  // Some tools omit the members that are null when they save a file, and others write null for the members that are absent.
  const { f, applied, argument = null, expectedVersion = null, returnMs = null, ttl = null } = fields
  const { seen = null, position = null } = fields as Partial<Operation>
  const { value = null, version = null } = seen ?? {}
  const type = outcome(fields, line)
  const callMs = time(fields, 'callMs', line)
  demand(
    'f',
    KINDS.some((kind) => kind === f),
    `one of ${KINDS.join(', ')}`,
  )
  demand('applied', typeof applied === 'boolean', 'true or false')
  demand('ttl', isIntegerOrNull(ttl), 'whole milliseconds')
  demand('expectedVersion', isIntegerOrNull(expectedVersion), 'an integer or null')
  demand('seen', typeof seen === 'object' && isIntegerOrNull(version), '{value, version} or null')
  demand('seen', type !== 'ok' || f !== 'get' || seen !== null, 'the {value, version} that was read')
  demand('returnMs', type !== 'ok' || time(fields, 'returnMs', line) >= callMs, `at least ${callMs}`)
  demand(
    'position',
    position === null || [position.epoch, position.version, position.t].every(Number.isFinite),
    '{epoch, version, t} or null',
  )
  return {
    ...fields,
    process: processName(fields, line),
    key: string(fields, 'key', line),
    argument,
    expectedVersion,
    ttl: ttl ?? undefined,
    seen: seen === null ? null : { value, version },
    returnMs,
    position,
  } as Operation
}

const isIntegerOrNull = (value: unknown): boolean => value === null || Number.isSafeInteger(value)
