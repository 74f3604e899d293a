// Rewrites the module so that each function call and each turn of a loop uses up fuel. Lua's own count hook would miss the loops of
// patterns, sorting and the collector. The format is that of the WebAssembly Core Specification, chapter 5.
import { patchFunction } from './patches.ts'

/** The address of the remaining fuel, in estimated nanoseconds. The module uses no memory below 1,024. */
export const FUEL_ADDRESS = 32
/** A loop calls this import when the fuel is negative. Only `os` uses it otherwise, and a new import would renumber all functions. */
export const OUT_OF_FUEL_IMPORT = '_emscripten_get_now_is_monotonic'
const OUT_OF_FUEL_INDEX = 5

const CALL_FUEL = 3
/** A longer loop costs more, up to a bound: a turn of a very long loop takes only one of its many branches. */
const LOOP_BYTES_PER_FUEL = 48
const LOOP_FUEL_MAX = 4

const HEADER_BYTES = 8
const CODE_SECTION = 10
const EMPTY_TYPE = 0x40
const op = {
  block: 0x02,
  loop: 0x03,
  if: 0x04,
  end: 0x0b,
  br: 0x0c,
  brIf: 0x0d,
  brTable: 0x0e,
  call: 0x10,
  callIndirect: 0x11,
  drop: 0x1a,
  localGet: 0x20,
  globalSet: 0x24,
  i32Load: 0x28,
  i32Store: 0x36,
  i64Store32: 0x3e,
  memorySize: 0x3f,
  i32Const: 0x41,
  i64Const: 0x42,
  f32Const: 0x43,
  f64Const: 0x44,
  i32LtS: 0x48,
  i32Sub: 0x6b,
}

const LOAD = [op.i32Const, FUEL_ADDRESS, op.i32Load, 2, 0]
const CHECK = [
  ...LOAD,
  op.i32Const,
  0,
  op.i32LtS,
  op.if,
  EMPTY_TYPE,
  op.call,
  OUT_OF_FUEL_INDEX,
  op.drop,
  op.end,
]
const spend = (fuel: number): number[] => [
  op.i32Const,
  FUEL_ADDRESS,
  ...LOAD,
  op.i32Const,
  fuel,
  op.i32Sub,
  op.i32Store,
  2,
  0,
]

export function addMetering(file: Uint8Array): Uint8Array {
  const reader = new WasmReader(file)
  const parts = [reader.take(HEADER_BYTES)]
  while (reader.offset < file.length) {
    const id = reader.byte()
    const section = reader.take(reader.leb128())
    const content = id === CODE_SECTION ? meterCode(section) : section
    parts.push(Uint8Array.of(id), leb128(content.length), content)
  }
  return Buffer.concat(parts)
}

function meterCode(section: Uint8Array): Uint8Array {
  const reader = new WasmReader(section)
  const parts = [leb128(reader.leb128())]
  for (let index = 0; reader.offset < section.length; index++) {
    const original = reader.take(reader.leb128())
    const body = meterFunction(patchFunction(index, original))
    parts.push(leb128(body.length), body)
  }
  return Buffer.concat(parts)
}

function meterFunction(body: Uint8Array): Uint8Array {
  const reader = new WasmReader(body)
  // Each group of local variables has a count and a type.
  reader.skipIntegers(2 * reader.leb128())
  let copied = reader.offset
  const parts = [body.subarray(0, copied), Buffer.from(spend(CALL_FUEL))]
  for (const { start, end } of findLoops(reader)) {
    const fuel = Math.min(Math.ceil((end - start) / LOOP_BYTES_PER_FUEL), LOOP_FUEL_MAX)
    parts.push(body.subarray(copied, start), Buffer.from(spend(fuel).concat(CHECK)))
    copied = start
  }
  return Buffer.concat([...parts, body.subarray(copied)])
}

function findLoops(reader: WasmReader): { start: number; end: number }[] {
  const loops = []
  const open = [{ start: reader.offset, end: 0 }]
  while (open.length > 0) {
    const opcode = reader.byte()
    skipImmediates(reader, opcode)
    if (opcode >= op.block && opcode <= op.if) {
      const block = { start: reader.offset, end: 0 }
      open.push(block)
      if (opcode === op.loop) loops.push(block)
    }
    const closed = opcode === op.end ? open.pop() : undefined
    if (closed !== undefined) closed.end = reader.offset
  }
  return loops
}

/** Knows the instructions of WebAssembly 1.0. The tested file has no other instruction with an immediate. */
function skipImmediates(reader: WasmReader, opcode: number): void {
  if (opcode === op.f32Const) reader.offset += 4
  else if (opcode === op.f64Const) reader.offset += 8
  else if (opcode === op.brTable) reader.skipIntegers(reader.leb128() + 1)
  else if (opcode === op.callIndirect || (opcode >= op.i32Load && opcode <= op.i64Store32))
    reader.skipIntegers(2)
  else if (
    (opcode >= op.localGet && opcode <= op.globalSet) ||
    (opcode >= op.memorySize && opcode <= op.i64Const) ||
    (opcode >= op.block && opcode <= op.if) ||
    opcode === op.br ||
    opcode === op.brIf ||
    opcode === op.call
  )
    reader.skipIntegers(1)
}

function leb128(value: number): Uint8Array {
  const bytes = []
  let rest = value
  for (; rest > 0x7f; rest >>>= 7) bytes.push((rest & 0x7f) | 0x80)
  return Uint8Array.of(...bytes, rest)
}

class WasmReader {
  offset = 0
  readonly #bytes: Uint8Array

  constructor(bytes: Uint8Array) {
    this.#bytes = bytes
  }

  byte(): number {
    const byte = this.#bytes[this.offset++]
    if (byte === undefined) throw new Error('the WebAssembly module ends too early')
    return byte
  }

  leb128(): number {
    for (let value = 0, shift = 0; ; shift += 7) {
      const byte = this.byte()
      value |= (byte & 0x7f) << shift
      if (byte < 0x80) return value
    }
  }

  skipIntegers(count: number): void {
    for (let i = 0; i < count; i++) this.leb128()
  }

  take(length: number): Uint8Array {
    this.offset += length
    return this.#bytes.subarray(this.offset - length, this.offset)
  }
}
