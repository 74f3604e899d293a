// Detects lost batches. LevelDB opens without an error even if a batch in the middle of its log is damaged. Each batch therefore writes a
// row with its sequence number, and an unbroken chain of numbers proves that no earlier batch is missing.
import assert from 'node:assert/strict'
import { isLogPosition } from '../../log/position.ts'
import { parseKeyPrefix, readUint64, SYSTEM_KIND, systemKey, systemRange, writeUint64 } from '../rows/key.ts'
import type { RowBatch, RowEngine } from '../rows/engine.ts'
import { appendChecksum, verifyChecksum } from '../rows/checksum.ts'

/**
 * Sequence numbers are stored in a ring of this many rows, with number n in row n mod `CHAIN_ROWS`. The ring covers every batch that could
 * be lost, because LevelDB moves batches from its logs to tables before this many accumulate.
 */
export const CHAIN_ROWS = 65_536

const READ_ROWS = 1_000
const NUMBER_BYTES = 8

/** The row that every batch writes. It holds the store's counters as of that batch. */
export interface WriteRow {
  readonly writeNumber: number
  readonly checkpointNumber: number
  readonly lastGeneration: number
  readonly headCount: number
}

/** The row that every checkpoint writes. It holds the checkpoint's number and log position. */
export interface CheckpointMark {
  readonly checkpointNumber: number
  readonly position: number
}

interface Chain {
  /** The fields of the row with the highest sequence number, or null if the chain is empty. */
  readonly newest: readonly number[] | null
  readonly damage: string | null
}

export function putWriteRow(batch: RowBatch, row: WriteRow): void {
  const { writeNumber, checkpointNumber, lastGeneration, headCount } = row
  putNumbers(batch, SYSTEM_KIND.write, [writeNumber, checkpointNumber, lastGeneration, headCount])
}

export function putCheckpointRow(batch: RowBatch, row: CheckpointMark): void {
  putNumbers(batch, SYSTEM_KIND.checkpoint, [row.checkpointNumber, row.position])
}

/** Reads the chains of batch numbers and checkpoint numbers. `damage` describes any gap, and is null if both chains are complete. */
export async function readChains(
  engine: RowEngine,
): Promise<{ write: WriteRow; checkpoint: CheckpointMark; damage: string | null }> {
  const writes = await readChain(engine, SYSTEM_KIND.write, 4)
  const checkpoints = await readChain(engine, SYSTEM_KIND.checkpoint, 2)
  const [writeNumber = 0, named = 0, lastGeneration = 0, headCount = 0] = writes.newest ?? []
  const [checkpointNumber = 0, position = 0] = checkpoints.newest ?? []
  const damage =
    writes.damage ??
    checkpoints.damage ??
    (writes.newest === null ? 'no batch has its row' : null) ??
    (named === checkpointNumber
      ? null
      : `batch ${writeNumber} names checkpoint ${named}, the newest is ${checkpointNumber}`)
  return {
    write: { writeNumber, checkpointNumber: named, lastGeneration, headCount },
    checkpoint: { checkpointNumber, position },
    damage,
  }
}

function putNumbers(batch: RowBatch, kind: number, numbers: readonly number[]): void {
  const [number = 0] = numbers
  assert(areExact(kind, numbers), `a row of kind ${kind} cannot hold ${numbers.join(', ')}`)
  const key = systemKey(kind, number % CHAIN_ROWS)
  const value = Buffer.allocUnsafe(numbers.length * NUMBER_BYTES)
  numbers.forEach((each, at) => writeUint64(value, each, at * NUMBER_BYTES))
  batch.put(key, appendChecksum(key, value))
}

async function readChain(engine: RowEngine, kind: number, width: number): Promise<Chain> {
  const name = kind === SYSTEM_KIND.write ? 'batch' : 'checkpoint'
  const { from, to } = systemRange(kind)
  const view = engine.openView(from, to)
  const found: number[] = []
  let newest: readonly number[] | null = null
  try {
    for (let rows = await view.next(READ_ROWS); rows.length > 0; rows = await view.next(READ_ROWS)) {
      for (const [key, sealed] of rows) {
        const numbers = readNumbers(key, sealed, kind, width)
        if (numbers === null) return { newest, damage: `a row of the ${name} numbers fails its checksum` }
        const [number = 0] = numbers
        found.push(number)
        if (number > (newest?.[0] ?? 0)) newest = numbers
      }
    }
  } finally {
    await view.close()
  }
  return { newest, damage: gap(found, newest?.[0] ?? 0, name) }
}

/**
 * Describes a missing sequence number, or returns null. `readNumbers` has checked that each number is in its own ring slot, so if all
 * numbers are recent and their count is right, there is no gap.
 */
function gap(found: readonly number[], newest: number, name: string): string | null {
  const expected = Math.min(newest, CHAIN_ROWS)
  const stale = found.find((number) => number <= newest - CHAIN_ROWS)
  if (stale !== undefined) return `${name} ${stale + CHAIN_ROWS} is missing below ${newest}`
  if (found.length === expected) return null
  const present = new Set(found)
  let missing = newest
  while (present.has(missing)) missing -= 1
  return `${name} ${missing} is missing below ${newest}`
}

function readNumbers(key: Uint8Array, sealed: Uint8Array, kind: number, width: number): number[] | null {
  const value = verifyChecksum(key, sealed)
  if (value === null || value.length !== width * NUMBER_BYTES) return null
  const bytes = Buffer.from(value)
  const numbers = Array.from({ length: width }, (_, at) => readUint64(bytes, at * NUMBER_BYTES))
  const [number = 0] = numbers
  if (number === 0 || !areExact(kind, numbers)) return null
  return parseKeyPrefix(key)?.slot === number % CHAIN_ROWS ? numbers : null
}

/** All numbers are counters, except the log position in a checkpoint's row. */
function areExact(kind: number, numbers: readonly number[]): boolean {
  return numbers.every((number, at) =>
    kind === SYSTEM_KIND.checkpoint && at === 1 ? isLogPosition(number) : Number.isSafeInteger(number),
  )
}
