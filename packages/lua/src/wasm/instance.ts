// One instance of the module: its memory, its imports, and the passing of strings, functions and errors across its boundary.
import { ScriptLimitError, scriptLimits } from '../limits.ts'
import { type CFunction, type LuaApi, type Thread, luaType } from './c-api.ts'
import { FUEL_ADDRESS, OUT_OF_FUEL_IMPORT } from './metering.ts'
import { instantiate, toWasmFunction } from './module.ts'
import { MEMCMP_IMPORT } from './patches.ts'

const PAGE_BYTES = 65_536
const GROWTH_BYTES = 8_388_608
const SCRATCH_BYTES = 65_536
/** Up to this length, a loop copies faster than a call into Node. */
const SHORT_BYTES = 32
const COPIED_BYTES_PER_FUEL = 4
/**
 * Lua copies a string twice for each `..`, so this rate decides how far a loop can grow one. It applies to Lua's own copies of up to 4 MiB,
 * which mostly stay in the processor's caches.
 */
const CACHED_BYTES_PER_FUEL = 24
const CACHED_BYTES_MAX = 4_194_304
/** A comparison is charged piece by piece, as it may end early. It costs a quarter of a copy, which often touches new pages. */
const COMPARED_BYTES = 16_384
const HOST_CALL_FUEL = 60
const STRING_FUEL = 60
const THROW_FUEL = 4_000
/** Unwinding takes longer from a deep C stack. */
const THROW_FUEL_PER_STACK_BYTE = 12
const SLOWDOWN_MAX = 12
const FUEL_MAX = 0x7fff_ffff

/** Emscripten's `longjmp`, and thus each Lua error, is an exception that `invoke_vii` catches. */
const LONGJMP = new Error('Lua raised an error outside a protected call')

/** The bytes by which the instances of one engine have grown. Never above `scriptLimits.memoryBytes`. */
export interface MemoryUse {
  bytes: number
  /** Returns false if the process could be killed for growing by this much. */
  readonly hasRoom: (bytes: number) => boolean
}

/** A "text" is a JavaScript string with one character for each byte of a Lua string. */
export class LuaInstance {
  readonly api: LuaApi
  /** The pointer of the empty C stack, which grows downwards. */
  readonly stackBase: number
  /** Any call that allocates can replace this view, so read the field again after such a call. */
  heap: Buffer
  /** This instance's part of its engine's `MemoryUse`. */
  grownBytes = 0
  /** A multiplier for fuel. The same code runs more slowly in a large heap, because it misses the processor's caches. */
  slowdown = 1
  /** Must set `fuel` or throw. It is called in the middle of C code, where only `lua_sethook` is safe. */
  onOutOfFuel: () => void = () => {
    this.fuel = FUEL_MAX
  }
  #words: Int32Array
  readonly #scratch: number
  readonly #lengthPointer: number
  readonly #functions: ((...values: number[]) => number)[] = []

  constructor(memoryUse: MemoryUse) {
    this.api = instantiate({
      // With an error number, the C runtime starts without environment variables.
      environ_sizes_get: () => 1,
      invoke_vii: (pointer, first, second) => this.#invoke(pointer, first, second),
      _emscripten_throw_longjmp: () => {
        this.charge(THROW_FUEL + (this.stackBase - this.api.stackSave()) * THROW_FUEL_PER_STACK_BYTE)
        throw LONGJMP
      },
      emscripten_memcpy_js: (to, from, length) => {
        this.#chargeCopy(length, length > CACHED_BYTES_MAX ? COPIED_BYTES_PER_FUEL : CACHED_BYTES_PER_FUEL)
        this.heap.copyWithin(to, from, from + length)
      },
      emscripten_resize_heap: (bytes) => this.#grow(bytes >>> 0, memoryUse),
      [MEMCMP_IMPORT]: (left, right, length) => this.#compare(left, right, length),
      [OUT_OF_FUEL_IMPORT]: () => this.onOutOfFuel(),
    })
    this.heap = Buffer.from(this.api.memory.buffer)
    this.#words = new Int32Array(this.heap.buffer)
    this.api['__wasm_call_ctors']()
    this.stackBase = this.api.stackSave()
    this.#scratch = this.api.malloc(SCRATCH_BYTES)
    this.#lengthPointer = this.api.malloc(4)
  }

  get fuel(): number {
    return this.int32At(FUEL_ADDRESS)
  }

  set fuel(fuel: number) {
    this.#words[FUEL_ADDRESS >> 2] = fuel
  }

  /** Charges work done in JavaScript, in estimated nanoseconds. Call it first, so that work beyond a limit never starts. */
  charge(fuel: number): void {
    const left = Math.max(this.fuel - fuel, -FUEL_MAX)
    this.fuel = left
    if (left < 0) this.onOutOfFuel()
  }

  int32At(pointer: number): number {
    return this.#words[pointer >> 2] ?? 0
  }

  cStringAt(pointer: number): string {
    return this.heap.toString('latin1', pointer, this.heap.indexOf(0, pointer))
  }

  /** Returns the address of a short C string, which is valid until the next string enters Lua. */
  cString(text: string): number {
    const length = this.heap.write(text, this.#scratch, SCRATCH_BYTES - 1, 'latin1')
    this.heap[this.#scratch + length] = 0
    return this.#scratch
  }

  /** Copies the string or number at `index`. Any other value raises Lua's error for a bad argument. */
  bytes(L: Thread, index: number): Buffer {
    const start = this.api.luaL_checklstring(L, index, this.#lengthPointer)
    return this.bytesAt(start, this.int32At(this.#lengthPointer))
  }

  /** Copies the bytes of a string whose address is known. */
  bytesAt(start: number, length: number): Buffer {
    this.#chargeCopy(length)
    const { heap } = this
    const bytes = Buffer.allocUnsafe(length)
    if (length > SHORT_BYTES) heap.copy(bytes, 0, start, start + length)
    else for (let i = 0; i < length; i++) bytes[i] = heap[start + i] ?? 0
    return bytes
  }

  /** Works like `bytes`, but without a copy. Growing memory empties a view, so call the result again after anything that allocates. */
  view(L: Thread, index: number): () => Buffer {
    const start = this.api.luaL_checklstring(L, index, this.#lengthPointer)
    const length = this.int32At(this.#lengthPointer)
    let viewed = this.heap
    let view = viewed.subarray(start, start + length)
    return () => {
      if (viewed !== this.heap) {
        viewed = this.heap
        view = viewed.subarray(start, start + length)
      }
      return view
    }
  }

  /** Works like `bytes`, but returns a text. */
  text(L: Thread, index: number): string {
    const start = this.api.luaL_checklstring(L, index, this.#lengthPointer)
    const length = this.int32At(this.#lengthPointer)
    this.#chargeCopy(length)
    return this.heap.toString('latin1', start, start + length)
  }

  /** Works like `text`, but stops at the first zero byte, as Redis does wherever it treats a string as a C string. */
  cText(L: Thread, index: number): string {
    const text = this.text(L, index)
    const end = text.indexOf('\0')
    return end < 0 ? text : text.slice(0, end)
  }

  pushString(L: Thread, value: string | Uint8Array): void {
    const { length } = value
    this.#chargeCopy(length)
    const start = length > SCRATCH_BYTES ? this.api.malloc(length) : this.#scratch
    const { heap } = this
    if (typeof value !== 'string') heap.set(value, start)
    else if (length > SHORT_BYTES) heap.write(value, start, length, 'latin1')
    else for (let i = 0; i < length; i++) heap[start + i] = value.charCodeAt(i)
    this.api.lua_pushlstring(L, start, length)
    if (start !== this.#scratch) this.api.free(start)
  }

  pop(L: Thread, count = 1): void {
    this.api.lua_settop(L, -count - 1)
  }

  isAbsent(L: Thread, index: number): boolean {
    return this.api.lua_type(L, index) <= luaType.nil
  }

  /** Pushes a field of the table on top, without metamethods, and returns its type. */
  getField(L: Thread, name: string): number {
    this.pushString(L, name)
    this.api.lua_rawget(L, -2)
    return this.api.lua_type(L, -1)
  }

  /** Pops a value into a field of the table below it, without metamethods. */
  setField(L: Thread, name: string): void {
    this.pushString(L, name)
    this.api.lua_insert(L, -2)
    this.api.lua_rawset(L, -3)
  }

  /** Adds constants and functions to the table on top. Functions are never freed, so add them only during set-up. */
  setFields(L: Thread, fields: Readonly<Record<string, CFunction | string | number>>): void {
    for (const [name, value] of Object.entries(fields)) {
      if (typeof value === 'string') this.pushString(L, value)
      else if (typeof value === 'number') this.api.lua_pushnumber(L, value)
      else this.api.lua_pushcclosure(L, this.addFunction(value), 0)
      this.setField(L, name)
    }
  }

  /** Replaces a C function in the table on top. The original runs in its wrapper's frame, so errors keep their name and line. */
  wrap(L: Thread, name: string, wrapper: (L: Thread, original: CFunction) => number): void {
    this.getField(L, name)
    const original = this.#functionAt(this.api.lua_tocfunction(L, -1))
    const upvalues = this.api.lua_getupvalue(L, -1, 1) === 0 ? 0 : 1
    this.api.lua_pushcclosure(
      L,
      this.addFunction((thread) => wrapper(thread, original)),
      upvalues,
    )
    this.api.lua_remove(L, -2)
    this.setField(L, name)
  }

  /** Returns a C pointer to `callback`. */
  addFunction(callback: CFunction): number {
    const charged: CFunction = (L) => {
      this.charge(HOST_CALL_FUEL)
      return callback(L)
    }
    return this.api['__indirect_function_table'].grow(1, toWasmFunction('function', charged))
  }

  addHook(callback: (L: Thread) => void): number {
    return this.api['__indirect_function_table'].grow(1, toWasmFunction('hook', callback))
  }

  /** Raises a Lua error that begins with the caller's position, like `luaL_error`. */
  raise(L: Thread, message: string): never {
    this.api.lua_settop(L, 0)
    this.api.luaL_where(L, 1)
    this.pushString(L, message)
    this.api.lua_concat(L, 2)
    return this.api.lua_error(L)
  }

  raiseWithoutPosition(L: Thread, message: string): never {
    this.pushString(L, message)
    return this.api.lua_error(L)
  }

  raiseBadArgument(L: Thread, argument: number, message: string): never {
    return this.api.luaL_argerror(L, argument, this.cString(message))
  }

  /** Makes room on the stack. Lua guarantees only 20 slots to a C function, and does not check a push. */
  reserve(L: Thread, slots: number, message: string): void {
    if (this.api.lua_checkstack(L, slots) === 0) this.raise(L, `stack overflow (${message})`)
  }

  /** A copy is sequential, so the slowdown does not apply to it. */
  #chargeCopy(bytes: number, bytesPerFuel = COPIED_BYTES_PER_FUEL): void {
    this.charge(STRING_FUEL + Math.floor(bytes / bytesPerFuel / this.slowdown))
  }

  #compare(left: number, right: number, length: number): number {
    for (let start = 0; start < length; start += COMPARED_BYTES) {
      const end = Math.min(start + COMPARED_BYTES, length)
      this.#chargeCopy((end - start) / 4)
      const order = this.heap.compare(this.heap, right + start, right + end, left + start, left + end)
      if (order !== 0) return order
    }
    return 0
  }

  #functionAt(pointer: number): (...values: number[]) => number {
    return (this.#functions[pointer] ??= this.api['__indirect_function_table'].get(pointer))
  }

  #invoke(pointer: number, first: number, second: number): void {
    const stackPointer = this.api.stackSave()
    try {
      this.#functionAt(pointer)(first, second)
    } catch (error) {
      this.api.stackRestore(stackPointer)
      if (error !== LONGJMP) throw error
      this.api.setThrew(1, 0)
    }
  }

  /** Grows the memory. At the limit it throws, because a failed `malloc` would become an error that the script can catch. */
  #grow(totalBytes: number, memoryUse: MemoryUse): boolean {
    const bytes = Math.ceil((totalBytes - this.heap.length) / GROWTH_BYTES) * GROWTH_BYTES
    if (memoryUse.bytes + bytes > scriptLimits.memoryBytes) {
      const who = memoryUse.bytes > this.grownBytes ? 'it and other running scripts need' : 'it needs'
      throw new ScriptLimitError(
        'script_memory',
        `${who} more than ${scriptLimits.memoryBytes} bytes of memory`,
      )
    }
    if (!memoryUse.hasRoom(bytes))
      throw new ScriptLimitError(
        'script_memory',
        'it needs more memory than its node has for it; work on less at a time, or give the node more memory',
      )
    this.api.memory.grow(bytes / PAGE_BYTES)
    memoryUse.bytes += bytes
    this.grownBytes += bytes
    this.slowdown = Math.min(Math.max(this.grownBytes / GROWTH_BYTES - 1, 1), SLOWDOWN_MAX)
    this.heap = Buffer.from(this.api.memory.buffer)
    this.#words = new Int32Array(this.heap.buffer)
    return true
  }
}
