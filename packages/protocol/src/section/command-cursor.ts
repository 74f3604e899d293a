/**
 * The only parser for commands. It validates and iterates over them in place, without allocating an object per command: the cursor's fields
 * describe the current command. Call `command` to get it as an object. command-layout.ts describes the format.
 */
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { ByteReader } from '../bytes/byte-reader.ts'
import { isInteger, isNatural, U16_MAX, U8_MAX } from '../bytes/numbers.ts'
import type { Command, Condition, NumericCommandBody, TransactionChange } from '../command/command.ts'
import type { GroupId, SessionId } from '../identity.ts'
import { limits } from '../limits.ts'
import { INTEGER_LENGTH, TAG_INTEGER, type Value, VALUE_LENGTH_MAX } from '../values/value.ts'
import { conditionTypes } from '../command/write-options.ts'
import {
  classOfFlags,
  CONDITION_MASK,
  FLOAT_BYTES,
  HAS_TTL,
  hasValidClass,
  PINS,
  SETTLES,
  VISIBLE_ONLY,
} from './command-flags.ts'
import { type CommandLayout, commandLayouts, FIXED_BYTES } from './command-layout.ts'
import {
  COMMANDS_HEADER_BYTES,
  SECTION_HEADER_BYTES,
  SECTION_VERSION,
  SECTION_VERSION_CLASSES,
  SECTION_VERSION_VISIBILITY,
  sectionKinds,
  VERSION_AT,
} from './section-kind.ts'
import { readChanges } from './transaction.ts'
import type { EntryClass } from '../values/entry-class.ts'

/** Returns true if the section at `offset` of `payload` holds commands. Safe to call on unvalidated bytes. */
export function isCommandSection(payload: Uint8Array, offset: number): boolean {
  return payload[offset] === sectionKinds.commands
}

/** Returns the command count in a section's header, without validating the section. Returns 1 if the bytes are not a commands section. */
export function declaredCommandCount(section: Uint8Array): number {
  if (!isCommandSection(section, 0)) return 1
  return Math.min(limits.sectionCommands, (section[10] ?? 1) | ((section[11] ?? 0) << 8))
}

/** Command layouts indexed by opcode, the first byte of a command. Unused opcodes map to undefined. */
const formsByCode: readonly (CommandLayout | undefined)[] = Array.from({ length: U8_MAX + 1 }, (_, code) =>
  Object.values(commandLayouts).find((form) => form.code === code),
)

const noBytes = new Uint8Array(0)
const noView = new DataView(noBytes.buffer)

export class CommandCursor {
  bytes: Uint8Array = noBytes
  view: DataView = noView
  /** Offset of the next command. */
  #next = 0
  /** The number of unread commands in the section. */
  #left = 0
  #end = 0
  #firstSequence = 0
  /** Offset of the current command or section. */
  at = 0

  // Fields of the section.
  group: GroupId = 0
  session: SessionId = { group: 0, version: 0 }
  ackedUpTo = 0
  count = 0
  /** True from `SECTION_VERSION_CLASSES` on. */
  hasClasses = false
  /** True if the section has `SECTION_VERSION_VISIBILITY`. */
  hasVisibility = false

  // Fields of the current command.
  op: Command['op'] = 'set'
  sequence = 0
  /** `Command.predecessor`; 0 = none. */
  predecessor = 0
  notAfter = 0
  keyAt = 0
  keyLength = 0
  /** `always` for a command without a condition, and version 0 unless it is `ifVersion`. The next command overwrites this object. */
  readonly condition: { type: Condition['type']; version: number } = { type: 'always', version: 0 }
  /** The time to live; 0 = none. */
  ttl = 0
  /** The command's opcode, feature level and operands. */
  layout: CommandLayout = commandLayouts.set
  /** True if the command has `evict: false`. */
  pins = false
  /** The class that the command writes, or the only one that a `del` removes. */
  entryClass: EntryClass | undefined = undefined
  /** True if the command has the `Command.settles` flag. */
  settles = false
  visibleOnly = false
  /** The changes of a transaction; null for every other command. */
  changes: readonly TransactionChange[] | null = null
  /** The offset of a set's tagged value, which can be stored without re-encoding. */
  valueAt = 0
  valueLength = 0

  /** Points the cursor at a new payload. Call it without an argument to release the previous payload for garbage collection. */
  attach(payload: Uint8Array = noBytes): void {
    this.bytes = payload
    this.view =
      payload.length === 0 ? noView : new DataView(payload.buffer, payload.byteOffset, payload.byteLength)
    this.changes = null
    this.#left = 0
    this.#next = 0
    this.#end = 0
  }

  /**
   * Positions the cursor before the first command of the section at `offset`.
   * @throws BadFrameError
   */
  begin(offset: number): void {
    const { view } = this
    this.at = offset
    if (offset + SECTION_HEADER_BYTES + COMMANDS_HEADER_BYTES > view.byteLength) this.#fail('truncated input')
    if (view.getUint8(offset) !== sectionKinds.commands) this.#fail('expected a commands section')
    const version = view.getUint8(offset + VERSION_AT)
    this.hasVisibility = version === SECTION_VERSION_VISIBILITY
    this.hasClasses = version === SECTION_VERSION_CLASSES || this.hasVisibility
    if (version !== SECTION_VERSION && !this.hasClasses) this.#fail('unknown section version')
    this.group = view.getUint32(offset + 2, true)
    const length = view.getUint32(offset + 6, true)
    if (length < SECTION_HEADER_BYTES || length > limits.sectionBytes)
      this.#fail('section length out of range')
    this.count = view.getUint16(offset + 10, true)
    if (this.count === 0 || this.count > limits.sectionCommands) this.#fail('section count out of range')
    const body = offset + SECTION_HEADER_BYTES
    this.session = { group: view.getUint32(body, true), version: this.#natural(body + 4) }
    this.ackedUpTo = this.#natural(body + 12)
    this.#firstSequence = this.#natural(body + 20)
    this.#left = this.count
    this.#next = body + COMMANDS_HEADER_BYTES
    this.#end = offset + length
    if (this.#end > view.byteLength) this.#fail('truncated input')
  }

  /** Positions the cursor before a draft: a single command at the start of the payload, without a section header. */
  beginDraft(): void {
    this.hasClasses = this.hasVisibility = true
    this.#firstSequence = 0
    this.#left = 1
    this.#next = 0
    this.#end = this.view.byteLength
  }

  /**
   * Advances to the next command. Returns false if the section has no more commands; `end` is then the offset after the section.
   * @throws BadFrameError
   */
  next(): boolean {
    const { view } = this
    const at = this.#next
    this.at = at
    if (this.#left === 0) {
      if (at !== this.#end) this.#fail('section length does not match its header')
      return false
    }
    this.#left -= 1
    if (at + FIXED_BYTES > this.#end) this.#fail('truncated input')
    const form = formsByCode[view.getUint8(at)]
    if (form === undefined) this.#fail('unknown op')
    const { op } = form
    const flags = view.getUint8(at + 1)
    if ((flags & ~form.flags) !== 0 || !hasValidClass(flags, this.hasClasses)) this.#fail('unknown flag')
    if (op === 'touch' && (flags & HAS_TTL) === 0) this.#fail('touch requires a ttl')
    this.keyLength = view.getUint16(at + 2, true)
    this.valueLength = view.getUint32(at + 4, true)
    this.#readSequence(at + 8)
    if (this.keyLength === 0 || this.keyLength > limits.storedKeyBytes) this.#fail('key length out of range')
    if (this.valueLength !== 0 && op !== 'set' && op !== 'transact')
      this.#fail('this op does not take a value')
    this.notAfter = this.#natural(at + 12)
    this.op = op
    this.layout = form
    this.condition.type = conditionTypes[flags & CONDITION_MASK] ?? 'always'
    this.pins = (flags & PINS) !== 0
    if (this.pins && op !== 'set' && !this.hasClasses) this.#fail('unknown flag')
    this.entryClass = classOfFlags(flags)
    this.settles = (flags & SETTLES) !== 0
    this.visibleOnly = (flags & VISIBLE_ONLY) !== 0
    if (this.visibleOnly && !this.hasVisibility) this.#fail('unknown flag')
    this.keyAt = this.#readOptions(flags, form.operands.length, at + FIXED_BYTES)
    this.valueAt = this.keyAt + this.keyLength
    this.#next = this.valueAt + this.valueLength
    if (this.#next > this.#end) this.#fail('truncated input')
    this.changes = op === 'transact' ? this.#readChanges() : null
    if (op === 'set') this.#checkValue()
    return true
  }

  /** The offset just past the last command, where the next section begins. */
  get end(): number {
    return this.#end
  }

  /** Returns the current command as an object. Its key and value are views of the payload. */
  command(): Command {
    // The marks are assigned, because V8 is slow to copy an object that has so many shapes.
    const command: Command & {
      visibleOnly?: true | undefined
      predecessor?: number | undefined
      settles?: true | undefined
    } = this.#unmarked()
    if (this.visibleOnly) command.visibleOnly = true
    if (this.predecessor !== 0) command.predecessor = this.predecessor
    if (this.settles) command.settles = true
    return command
  }

  #unmarked(): Command {
    const { op, sequence, notAfter, ttl, entryClass } = this
    const key = this.#viewOf(this.keyAt, this.keyLength)
    // oxlint-disable-next-line typescript/switch-exhaustiveness-check -- `#numeric` accepts only numeric commands.
    switch (op) {
      case 'set': {
        const set = {
          op,
          sequence,
          notAfter,
          key,
          condition: this.#condition(),
          value: this.#value(),
          ttl,
          entryClass,
        }
        return this.pins ? { ...set, evict: false } : set
      }
      case 'del': {
        const del = { op, sequence, notAfter, key, condition: this.#condition() }
        return entryClass === undefined ? del : { ...del, ifLoaded: true }
      }
      case 'persist':
        return { op, sequence, notAfter, key, condition: this.#condition() }
      case 'touch':
        return { op, sequence, notAfter, key, condition: this.#condition(), ttl, entryClass }
      case 'transact':
        return { op, sequence, notAfter, key, changes: this.changes ?? [] }
      default:
        return this.#numeric(op, key)
    }
  }

  #numeric(op: NumericCommandBody['op'], key: Uint8Array): Command {
    const { sequence, notAfter } = this
    const evict = this.pins ? false : undefined
    let at = this.at + FIXED_BYTES
    // A fast path for the frequent `incr`: an object literal is faster than adding fields dynamically.
    if (op === 'incr') return { op, sequence, notAfter, key, by: this.#float(at), evict }
    const command: Record<string, unknown> = { op, sequence, notAfter, key, evict }
    for (const name of this.layout.operands) {
      command[name] = this.#float(at)
      at += FLOAT_BYTES
    }
    // The cast is safe because the type of `commandForms` requires every field of the op to be listed as an operand.
    return command as Command
  }

  #condition(): Condition {
    const { type, version } = this.condition
    return type === 'ifVersion' ? { type, version } : { type }
  }

  #value(): Value {
    const { valueAt, valueLength } = this
    if (this.view.getUint8(valueAt) === TAG_INTEGER)
      return { type: 'integer', integer: this.#float(valueAt + 1) }
    return { type: 'bytes', bytes: this.#viewOf(valueAt + 1, valueLength - 1) }
  }

  /** Returns a plain `Uint8Array` even if the payload is a `Buffer`, because calling `slice` on a `Buffer` view would not copy it. */
  #viewOf(at: number, length: number): Uint8Array {
    return new Uint8Array(this.bytes.buffer, this.bytes.byteOffset + at, length)
  }

  #readSequence(at: number): void {
    const field = this.view.getUint32(at, true)
    const back = this.hasClasses ? field >>> 16 : 0
    this.sequence = this.#firstSequence + (back === 0 ? field : field & U16_MAX)
    if (!Number.isSafeInteger(this.sequence)) this.#fail('sequence is not a safe integer')
    this.predecessor = back === 0 ? 0 : this.sequence - back
    if (back !== 0 && this.predecessor < 1) this.#fail('predecessor out of range')
  }

  /** Reads the optional fields; returns where the key begins. */
  #readOptions(flags: number, operands: number, at: number): number {
    this.condition.version = 0
    this.ttl = 0
    let nextOffset = at
    for (let left = operands; left > 0; left -= 1) {
      if (!isInteger(this.#float(nextOffset))) this.#fail('expected a safe integer')
      nextOffset += FLOAT_BYTES
    }
    if (this.condition.type === 'ifVersion') {
      this.condition.version = this.#natural(nextOffset)
      nextOffset += FLOAT_BYTES
    }
    if ((flags & HAS_TTL) === 0) return nextOffset
    this.ttl = this.#natural(nextOffset)
    if (this.ttl === 0 || this.ttl > limits.ttlMs) this.#fail('ttl out of range')
    return nextOffset + FLOAT_BYTES
  }

  #readChanges(): readonly TransactionChange[] {
    const { bytes, keyAt, valueAt, valueLength } = this
    return readChanges(
      new ByteReader(bytes, valueAt),
      valueLength,
      bytes.subarray(keyAt, valueAt),
      this.hasClasses,
    )
  }

  #checkValue(): void {
    const { view, valueAt, valueLength } = this
    if (valueLength === 0 || valueLength > VALUE_LENGTH_MAX) this.#fail('value length out of range')
    const tag = view.getUint8(valueAt)
    if (tag > TAG_INTEGER) this.#fail('unknown value tag')
    if (tag === TAG_INTEGER && (valueLength !== INTEGER_LENGTH || !isInteger(this.#float(valueAt + 1))))
      this.#fail('malformed integer value')
  }

  #natural(at: number): number {
    const value = this.#float(at)
    if (!isNatural(value)) this.#fail('expected a non-negative safe integer')
    return value
  }

  #float(at: number): number {
    if (at + FLOAT_BYTES > this.view.byteLength) this.#fail('truncated input')
    return this.view.getFloat64(at, true)
  }

  #fail(what: string): never {
    throw new BadFrameError(`${what} (at offset ${this.at} of ${this.bytes.length})`)
  }
}
