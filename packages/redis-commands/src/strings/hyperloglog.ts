// PFADD, PFCOUNT and PFMERGE. A HyperLogLog is a string in Redis's format (docs/guide/from-redis.md, "Small differences").
//
// A value takes up to 3,000 bytes until about 1,600 distinct elements, and then 12 KiB. A PFADD that changes no register writes nothing,
// unless a script calls it or it shares a commit with other writes. It first runs as a read, because a writing program logs its reply even
// without effects. A PFADD that changes a register therefore waits for a read and a write.
import { OK, type Reply } from '@quorate/protocol'
import { EMPTY_BUFFER } from '../arguments.ts'
import { type CommandContext, type KeyCommands, keyOf } from '../command.ts'
import { CommandError, TooLarge } from '../errors.ts'
import { limitError } from '../limit-errors.ts'
import { readString, replaceString } from './access.ts'
import { denseRankAt, encodeDense, mergeDense, writeDenseRank } from '../hyperloglog/dense.ts'
import { cachedCountOf, isDense, isHyperLogLog, markCountStale } from '../hyperloglog/header.ts'
import { estimate, type RegisterUpdate, registerUpdateOf, REGISTERS } from '../hyperloglog/registers.ts'
import { emptySparse, mergeSparse, raiseSparse } from '../hyperloglog/sparse.ts'

const HASHED_BYTES_PER_WORK = 128
const SPARSE_BYTES_PER_WORK = 192
const SPARSE_EDIT_WORK = 1
/** The cost of one pass over all registers. */
const PASS_WORK = 60

function pfadd([name = EMPTY_BUFFER, ...elements]: readonly Buffer[], context: CommandContext): Reply {
  const key = keyOf(context, name)
  const stored = read(context, key)
  let value = stored ?? emptySparse()
  for (const element of elements) {
    charge(context, element.length / HASHED_BYTES_PER_WORK)
    const observation = registerUpdateOf(element)
    if (!isDense(value)) value = raisedSparse(context, value, observation)
    else if (observation.rank > denseRankAt(value, observation.index)) {
      // The stored bytes belong to the shard, so the first change works on a copy.
      if (value === stored) value = Buffer.from(value)
      writeDenseRank(value, observation)
    }
    // The port's read-only attempt fails at the write below, so the other elements would be wasted work.
    if (value !== stored && context.host.isReadOnly) break
  }
  if (value === stored) return 0
  markCountStale(value)
  replaceString(context, key, value, 'pfadd')
  return 1
}

/**
 * Redis would store the count in the header. Here that would turn a read into a commit, which needs the right to write and wakes watchers.
 * Storing it in PFADD would slow every change, and give other bytes than Redis. Redis's test of the stored count therefore fails.
 */
function pfcount(names: readonly Buffer[], context: CommandContext): Reply {
  const registers = new Uint8Array(REGISTERS)
  for (const name of names) {
    const value = read(context, keyOf(context, name))
    if (value === null) continue
    const cached = names.length === 1 ? cachedCountOf(value) : null
    if (cached !== null) return integerReply(cached)
    merge(context, value, registers)
  }
  charge(context, PASS_WORK)
  return integerReply(estimate(registers))
}

const integerReply = (count: bigint): Reply => (count <= Number.MAX_SAFE_INTEGER ? Number(count) : count)

function pfmerge([target = EMPTY_BUFFER, ...sources]: readonly Buffer[], context: CommandContext): Reply {
  const key = keyOf(context, target)
  const stored = read(context, key) ?? emptySparse()
  const before = merge(context, stored, new Uint8Array(REGISTERS))
  const union = before.slice()
  let hasDense = isDense(stored)
  for (const name of sources) {
    const source = read(context, keyOf(context, name))
    if (source === null) continue
    hasDense ||= isDense(source)
    merge(context, source, union)
  }
  charge(context, PASS_WORK)
  let value: Buffer = Buffer.from(stored)
  for (let index = 0; index < REGISTERS && !hasDense; index += 1) {
    const rank = union[index] ?? 0
    if (rank === before[index]) continue
    value = raisedSparse(context, value, { index, rank })
    hasDense = isDense(value)
  }
  if (hasDense) value = encodeDense(value, union)
  markCountStale(value)
  replaceString(context, key, value, 'pfadd')
  return OK
}

/** The result may be a view of the stored value, so do not modify it. */
function read(context: CommandContext, key: Buffer): Buffer | null {
  const text = readString(context, key)
  if (text !== null && !isHyperLogLog(text))
    throw new CommandError('WRONGTYPE Key is not a valid HyperLogLog string value.')
  return text
}

/** Raises each of `registers` to the rank that it has in `value`, and returns them. */
function merge(context: CommandContext, value: Buffer, registers: Uint8Array): Uint8Array {
  charge(context, isDense(value) ? PASS_WORK : value.length / SPARSE_BYTES_PER_WORK)
  if (isDense(value)) mergeDense(value, registers)
  else mergeSparse(value, registers)
  return registers
}

/** Returns `value` itself if its register is high enough, and otherwise a changed copy, which may be dense. */
function raisedSparse(context: CommandContext, value: Buffer, observation: RegisterUpdate): Buffer {
  charge(context, SPARSE_EDIT_WORK + value.length / SPARSE_BYTES_PER_WORK)
  const raised = raiseSparse(value, observation)
  if (raised !== null) return raised
  charge(context, PASS_WORK)
  const dense = encodeDense(value, merge(context, value, new Uint8Array(REGISTERS)))
  writeDenseRank(dense, observation)
  return dense
}

/** Ends the command once the budget is spent, because a command cannot yield, and a short argument can cost a pass over a value. */
function charge({ budget }: CommandContext, work: number): void {
  budget.charge(work)
  if (budget.isExhausted)
    throw new TooLarge(
      limitError('command_work', 'ERR the command takes too long; pass fewer elements or keys at a time'),
    )
}

export const hyperLogLogCommands: KeyCommands = {
  pfadd: { keyAt: 0, arguments: [1, Infinity], run: pfadd },
  pfcount: { keys: 'all', arguments: [1, Infinity], isReadOnly: true, run: pfcount },
  pfmerge: { keys: 'all', arguments: [1, Infinity], run: pfmerge },
}
