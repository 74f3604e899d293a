// The sparse encoding of a HyperLogLog. Each opcode describes a run of registers with one rank, and stores its numbers minus 1:
//
//   ZERO   00llllll            up to 64 registers of rank 0
//   XZERO  01llllll llllllll   up to 16,384 registers of rank 0
//   VAL    1rrrrrll            up to 4 registers of a rank up to 32
//
// The same registers have several encodings. An edit changes only the opcodes around its register, and so produces the bytes of Redis.
import { CommandError } from '../errors.ts'
import { HEADER_BYTES, newHeader } from './header.ts'
import { type RegisterUpdate, REGISTERS } from './registers.ts'

const XZERO = 0x40
const VAL = 0x80
const ZERO_RUN_MAX = 64
const VAL_RUN_MAX = 4
const VAL_RANK_MAX = 32
/** A value that would grow beyond this length becomes dense. It is the default of Redis's `hll-sparse-max-bytes`. */
const GROWN_BYTES_MAX = 3_000
/** The length with an XZERO for each register. A longer value is corrupt, and an edit would copy megabytes for each element. */
const VALID_BYTES_MAX = HEADER_BYTES + 2 * REGISTERS
/** After an edit, Redis takes this many steps in search of runs to join. */
const JOIN_STEPS = 5

const corrupt = (): CommandError => new CommandError('INVALIDOBJ Corrupted HLL object detected')

const widthOf = (opcode: number): number => (opcode >= XZERO && opcode < VAL ? 2 : 1)
const rankOf = (opcode: number): number => (opcode < VAL ? 0 : ((opcode - VAL) >>> 2) + 1)

function runAt(value: Buffer, at: number): number {
  const opcode = value[at] ?? 0
  if (opcode >= VAL) return (opcode & 3) + 1
  return opcode < XZERO ? opcode + 1 : ((opcode - XZERO) << 8) + (value[at + 1] ?? 0) + 1
}

const valOf = (rank: number, run: number): number => VAL | ((rank - 1) << 2) | (run - 1)

function encodeRun(rank: number, run: number): number[] {
  if (run === 0) return []
  if (rank > 0) return [valOf(rank, run)]
  return run <= ZERO_RUN_MAX ? [run - 1] : [XZERO | ((run - 1) >>> 8), (run - 1) & 0xff]
}

export const emptySparse = (): Buffer => Buffer.concat([newHeader(), Buffer.from(encodeRun(0, REGISTERS))])

/**
 * Raises each of `registers` to the rank that it has in `value`.
 * @throws CommandError unless the runs cover exactly all registers.
 */
export function mergeSparse(value: Buffer, registers: Uint8Array): void {
  let index = 0
  for (let at = HEADER_BYTES; at < value.length; at += widthOf(value[at] ?? 0)) {
    const rank = rankOf(value[at] ?? 0)
    const end = index + runAt(value, at)
    if (end > REGISTERS) throw corrupt()
    if (rank > 0) for (; index < end; index += 1) if (rank > (registers[index] ?? 0)) registers[index] = rank
    index = end
  }
  if (index < REGISTERS) throw corrupt()
}

/**
 * Returns a copy with the raised register, `value` itself if the register is high enough, or null if the result must be dense.
 * @throws CommandError if no run covers the register.
 */
export function raiseSparse(value: Buffer, { index, rank }: RegisterUpdate): Buffer | null {
  if (value.length > VALID_BYTES_MAX) throw corrupt()
  if (rank > VAL_RANK_MAX) return null
  let [previousAt, at, first] = [HEADER_BYTES, HEADER_BYTES, 0]
  for (; at < value.length; at += widthOf(value[at] ?? 0)) {
    const end = first + runAt(value, at)
    if (index < end) break
    first = end
    previousAt = at
  }
  const opcode = value[at]
  if (opcode === undefined) throw corrupt()
  const oldRank = rankOf(opcode)
  if (oldRank >= rank) return value
  const runs = [
    ...encodeRun(oldRank, index - first),
    valOf(rank, 1),
    ...encodeRun(oldRank, first + runAt(value, at) - index - 1),
  ]
  const growth = runs.length - widthOf(opcode)
  if (growth > 0 && value.length + growth > GROWN_BYTES_MAX) return null
  const parts = [value.subarray(0, at), Buffer.from(runs), value.subarray(at + widthOf(opcode))]
  return joinRuns(Buffer.concat(parts), previousAt)
}

/** Joins neighboring VAL opcodes of one rank in place, beginning at the offset `from`. Returns the shortened value. */
function joinRuns(value: Buffer, from: number): Buffer {
  let { length } = value
  for (let [at, step] = [from, 0]; step < JOIN_STEPS && at + 1 < length; step += 1) {
    const opcode = value[at] ?? 0
    const rank = rankOf(opcode)
    const run = runAt(value, at) + runAt(value, at + 1)
    if (rank > 0 && rank === rankOf(value[at + 1] ?? 0) && run <= VAL_RUN_MAX) {
      value[at] = valOf(rank, run)
      value.copyWithin(at + 1, at + 2, length)
      length -= 1
    } else at += widthOf(opcode)
  }
  return value.subarray(0, length)
}
