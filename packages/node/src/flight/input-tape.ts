// Stores the Raft core's inputs as rows of numbers, because recording an input must cost almost nothing.
import type { Configuration, Input } from '@quorate/raft'

/** Every row starts with its owner, its length, and the input's kind, time and random number. Kind-specific fields follow. */
const HEADER_LENGTH = 5
/** Length of the longest row that is not an append. */
const ROW_MAX = HEADER_LENGTH + 6
const INITIAL_LENGTH = 4096
/**
 * The estimated size, in 8-byte numbers, of an input or configuration stored as an object. `ENTRY_WEIGHT` is added for each entry of an
 * append request stored that way.
 */
const OBJECT_WEIGHT = 32
const ENTRY_WEIGHT = 8

const kind = {
  tick: 1,
  persisted: 2,
  applied: 3,
  propose: 4,
  heartbeat: 5,
  confirmed: 6,
  read: 7,
  appendAccepted: 8,
  appendRequest: 9,
  /** Inputs that are rare or have non-numeric fields. They are stored as objects. */
  object: 10,
} as const

/** An append-only sequence of rows, read only when a recording is made. Each row is tagged with a numeric owner id. */
export class InputTape {
  readonly #weightMax: number
  #numbers: Float64Array = new Float64Array(INITIAL_LENGTH)
  #end = 0
  #objects: Input[] = []
  /** The size of the tape's contents, in 8-byte numbers. */
  #weight = 0

  /** `weightMax` is the tape's capacity. The array grows only on demand. */
  constructor(weightMax: number) {
    this.#weightMax = weightMax
  }

  clear(): void {
    this.#end = 0
    this.#objects = []
    this.#weight = 0
  }

  /** Writes an input. Returns false, without writing, if the tape is full. An empty tape accepts an input of any size. */
  write(owner: number, input: Input): boolean {
    const begin = this.#end
    const numbers = this.#ensureCapacity(begin + rowMax(input))
    const written = writeRow(numbers, begin, input)
    const weight = written === 0 ? objectWeight(input) : written
    if (this.#weight > 0 && this.#weight + weight > this.#weightMax) return false
    const length = written === 0 ? HEADER_LENGTH + 1 : written
    numbers[begin] = owner
    numbers[begin + 1] = length
    if (written === 0) {
      numbers[begin + 2] = kind.object
      numbers[begin + HEADER_LENGTH] = this.#objects.length
      this.#objects.push(input)
    }
    this.#end = begin + length
    this.#weight += weight
    return true
  }

  #ensureCapacity(length: number): Float64Array {
    const { length: before } = this.#numbers
    if (length <= before) return this.#numbers
    const longer = new Float64Array(Math.max(length, Math.min(4 * before, this.#weightMax)))
    longer.set(this.#numbers)
    this.#numbers = longer
    return longer
  }

  /** Returns the owner's inputs, in order. */
  inputsOf(owner: number): Input[] {
    const inputs: Input[] = []
    const numbers = this.#numbers
    for (let at = 0; at < this.#end; at += number(numbers, at + 1)) {
      if (numbers[at] !== owner) continue
      const kept =
        numbers[at + 2] === kind.object ? this.#objects[number(numbers, at + HEADER_LENGTH)] : undefined
      inputs.push(kept ?? readRow(numbers, at))
    }
    return inputs
  }
}

function rowMax(input: Input): number {
  const isAppend = input.type === 'message' && input.message.type === 'appendRequest'
  return isAppend ? ROW_MAX + 2 * input.message.entries.length : ROW_MAX
}

/**
 * Returns the estimated size of an input stored as an object. Peers control the size of an append request, so each of its entries is
 * included.
 */
function objectWeight(input: Input): number {
  if (input.type === 'snapshotInstalled') return OBJECT_WEIGHT + configurationWeight(input.configuration)
  if (input.type !== 'message' || input.message.type !== 'appendRequest') return OBJECT_WEIGHT
  let weight = OBJECT_WEIGHT
  for (const { configuration } of input.message.entries)
    weight += ENTRY_WEIGHT + (configuration === undefined ? 0 : configurationWeight(configuration))
  return weight
}

function configurationWeight({ voters, outgoing, learners, learnersNext }: Configuration): number {
  return OBJECT_WEIGHT + voters.length + outgoing.length + learners.length + learnersNext.length
}

/** Writes a row and returns its length. Returns 0 if the input is rare or has non-numeric fields, and must be stored as an object. */
function writeRow(out: Float64Array, at: number, input: Input): number {
  out[at + 3] = input.now
  out[at + 4] = input.draw
  switch (input.type) {
    case 'tick':
      out[at + 2] = kind.tick
      return HEADER_LENGTH
    case 'persisted':
      out[at + 2] = kind.persisted
      out[at + HEADER_LENGTH] = input.number
      return HEADER_LENGTH + 1
    case 'applied':
      out[at + 2] = kind.applied
      out[at + HEADER_LENGTH] = input.index
      return HEADER_LENGTH + 1
    case 'propose':
      out[at + 2] = kind.propose
      out[at + HEADER_LENGTH] = input.bytes
      return HEADER_LENGTH + 1
    case 'read':
      out[at + 2] = kind.read
      out[at + HEADER_LENGTH] = input.round
      out[at + HEADER_LENGTH + 1] = input.tag
      return HEADER_LENGTH + 2
    case 'heartbeat':
      out[at + 2] = kind.heartbeat
      out[at + HEADER_LENGTH] = input.from
      out[at + HEADER_LENGTH + 1] = input.term
      out[at + HEADER_LENGTH + 2] = input.commitIndex
      return HEADER_LENGTH + 3
    case 'confirmed':
      out[at + 2] = kind.confirmed
      out[at + HEADER_LENGTH] = input.from
      out[at + HEADER_LENGTH + 1] = input.term
      out[at + HEADER_LENGTH + 2] = input.round
      out[at + HEADER_LENGTH + 3] = input.sentAt
      return HEADER_LENGTH + 4
    case 'message':
      return writeMessage(out, at, input)
    case 'compacted':
    case 'leaderLost':
    case 'proposeConfiguration':
    case 'snapshotFailed':
    case 'snapshotInstalled':
    case 'snapshotSent':
    case 'stepDown':
    case 'transferLeadership':
    case 'unavailable':
      return 0
  }
}

function writeMessage(out: Float64Array, at: number, { from, message }: Input & { type: 'message' }): number {
  out[at + HEADER_LENGTH] = from
  out[at + HEADER_LENGTH + 1] = message.term
  if (message.type === 'appendAccepted') {
    out[at + 2] = kind.appendAccepted
    out[at + HEADER_LENGTH + 2] = message.matchIndex
    return HEADER_LENGTH + 3
  }
  if (message.type !== 'appendRequest') return 0
  const { entries, previousIndex } = message
  out[at + 2] = kind.appendRequest
  out[at + HEADER_LENGTH + 2] = previousIndex
  out[at + HEADER_LENGTH + 3] = message.previousTerm
  out[at + HEADER_LENGTH + 4] = message.commitIndex
  out[at + HEADER_LENGTH + 5] = entries.length
  let to = at + HEADER_LENGTH + 6
  let next = previousIndex + 1
  for (const { index, term, bytes, configuration } of entries) {
    if (index !== next || configuration !== undefined) return 0
    out[to] = term
    out[to + 1] = bytes
    to += 2
    next += 1
  }
  return to - at
}

function readRow(rows: Float64Array, at: number): Input {
  const value = (offset: number): number => number(rows, at + HEADER_LENGTH + offset)
  const moment = { now: number(rows, at + 3), draw: number(rows, at + 4) }
  switch (number(rows, at + 2)) {
    case kind.tick:
      return { type: 'tick', ...moment }
    case kind.persisted:
      return { type: 'persisted', number: value(0), ...moment }
    case kind.applied:
      return { type: 'applied', index: value(0), ...moment }
    case kind.propose:
      return { type: 'propose', bytes: value(0), ...moment }
    case kind.read:
      return { type: 'read', round: value(0), tag: value(1), ...moment }
    case kind.heartbeat:
      return { type: 'heartbeat', from: value(0), term: value(1), commitIndex: value(2), ...moment }
    case kind.confirmed:
      return {
        type: 'confirmed',
        from: value(0),
        term: value(1),
        round: value(2),
        sentAt: value(3),
        ...moment,
      }
    case kind.appendAccepted: {
      const message = { type: 'appendAccepted', term: value(1), matchIndex: value(2) } as const
      return { type: 'message', from: value(0), message, ...moment }
    }
    case kind.appendRequest: {
      const previousIndex = value(2)
      const entries = Array.from({ length: value(5) }, (_, entry) => ({
        index: previousIndex + 1 + entry,
        term: value(6 + 2 * entry),
        bytes: value(7 + 2 * entry),
      }))
      const [term, previousTerm, commitIndex] = [value(1), value(3), value(4)]
      const message = {
        type: 'appendRequest',
        term,
        previousIndex,
        previousTerm,
        entries,
        commitIndex,
      } as const
      return { type: 'message', from: value(0), message, ...moment }
    }
    default:
      throw new Error(`unknown row kind ${rows[at + 2]} in the input tape`)
  }
}

function number(rows: Float64Array, at: number): number {
  const value = rows[at]
  if (value === undefined) throw new Error('read past the end of the input tape')
  return value
}
