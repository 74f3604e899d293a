// Run-length encoding of a shard map's slot table. The table makes up most of a map, and most new maps only change membership, so results
// are cached per table.
import type { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'

const UNASSIGNED = 0
/** The encoded size of one run: its length and its group id. */
const RUN_BYTES = 6

const written = new WeakMap<Uint32Array, Uint8Array>()
const groups = new WeakMap<Uint32Array, ReadonlySet<number>>()
/** The most recently decoded slot table, with its encoded runs. */
let last: { readonly runs: Buffer; readonly slots: Uint32Array } | null = null

/** Returns `runs u16`, then `length u16 | group u32` for each run. The returned bytes are shared, so do not modify them. */
export function encodeSlotRuns(slots: Uint32Array): Uint8Array {
  const before = written.get(slots)
  if (before !== undefined) return before
  const writer = new ByteWriter(2 + RUN_BYTES * slots.length)
  writer.u16(countRuns(slots), 'runs')
  for (let start = 0; start < slots.length;) {
    const end = endOfRun(slots, start)
    writer.u16(end - start, 'run')
    writer.u32(slots[start] ?? UNASSIGNED, 'group')
    start = end
  }
  const bytes = writer.finish()
  written.set(slots, bytes)
  return bytes
}

/** Decodes the output of `encodeSlotRuns`. The returned array is cached and shared between callers, so do not modify it. */
export function readSlotRuns(reader: ByteReader): Uint32Array {
  const runs = reader.view(reader.u16() * RUN_BYTES)
  if (last?.runs.equals(runs) === true) return last.slots
  const slots = new Uint32Array(limits.slots)
  const view = new DataView(runs.buffer, runs.byteOffset, runs.byteLength)
  let slot = 0
  for (let at = 0; at < runs.length; at += RUN_BYTES) {
    const length = view.getUint16(at, true)
    const group = view.getUint32(at + 2, true)
    const end = slot + length
    if (length === 0 || end > limits.slots) reader.fail('run of slots out of range')
    for (; slot < end; slot += 1) slots[slot] = group
  }
  if (slot !== limits.slots) reader.fail('slot table has the wrong length')
  last = { runs: Buffer.from(runs), slots }
  return slots
}

/** Returns the groups that own at least one slot. */
export function groupsOf(slots: Uint32Array): ReadonlySet<number> {
  const before = groups.get(slots)
  if (before !== undefined) return before
  const found = new Set<number>()
  for (let start = 0; start < slots.length; start = endOfRun(slots, start)) {
    const group = slots[start] ?? UNASSIGNED
    if (group !== UNASSIGNED) found.add(group)
  }
  groups.set(slots, found)
  return found
}

function countRuns(slots: Uint32Array): number {
  let runs = 0
  for (let start = 0; start < slots.length; start = endOfRun(slots, start)) runs += 1
  return runs
}

function endOfRun(slots: Uint32Array, start: number): number {
  let end = start + 1
  while (end < slots.length && slots[end] === slots[start]) end += 1
  return end
}
