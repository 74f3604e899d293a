// Encodes and decodes a replica's head row, which records its current generation and applied index. Decoding validates every field.
import type { Configuration } from '@quorate/raft'
import assert from 'node:assert/strict'
import { asBuffer, readUint64, writeUint53 } from '../rows/key.ts'
import type { ReplicaHead } from '../state-store.ts'

/** The maximum number of members per list. It is far above any real cluster, and keeps a corrupt length from causing a large allocation. */
const MEMBERS_MAX = 1_024
const NUMBERS = 6
const NUMBER_BYTES = 8
const LIST_LENGTH_BYTES = 2
const LISTS = ['voters', 'outgoing', 'learners', 'learnersNext'] as const

/** Thrown when a head row has a valid checksum but invalid content, which means that a buggy or newer program wrote it. */
export class MalformedHeadError extends Error {
  override readonly name = 'MalformedHeadError'
}

/** `group, incarnation, generation, applied index, applied term, configuration index (u64 each) | four lists (u16 count, u64 each) | machine`. */
export function encodeHead(head: ReplicaHead): Buffer {
  const memberCount = LISTS.reduce((sum, list) => sum + head.configuration[list].length, 0)
  const prefix = NUMBERS * NUMBER_BYTES + LISTS.length * LIST_LENGTH_BYTES + memberCount * NUMBER_BYTES
  const bytes = Buffer.allocUnsafe(prefix + head.machine.length)
  let offset = 0
  const number = (value: number): void => {
    writeUint53(bytes, value, offset)
    offset += NUMBER_BYTES
  }
  number(head.group)
  number(head.incarnation)
  number(head.generation)
  number(head.appliedIndex)
  number(head.appliedTerm)
  number(head.configurationIndex)
  for (const list of LISTS) {
    const members = head.configuration[list]
    assert(
      members.length <= MEMBERS_MAX,
      `${list}: ${members.length} members exceed the limit of ${MEMBERS_MAX}`,
    )
    bytes.writeUInt16BE(members.length, offset)
    offset += LIST_LENGTH_BYTES
    for (const member of members) number(member)
  }
  bytes.set(head.machine, offset)
  return bytes
}

/** Decodes a head row, or throws `MalformedHeadError`. The returned `machine` is a copy. */
export function decodeHeadRow(value: Uint8Array): ReplicaHead {
  const bytes = asBuffer(value)
  let offset = 0
  const take = (length: number): number => {
    if (offset + length > bytes.length)
      throw new MalformedHeadError(`head row is truncated at byte ${bytes.length}`)
    offset += length
    return offset - length
  }
  const number = (name: string): number => {
    const read = readUint64(bytes, take(NUMBER_BYTES))
    if (!Number.isSafeInteger(read)) throw new MalformedHeadError(`${name} is not a safe integer`)
    return read
  }
  const list = (name: string): number[] => {
    const length = bytes.readUInt16BE(take(LIST_LENGTH_BYTES))
    if (length > MEMBERS_MAX) throw new MalformedHeadError(`${name} has too many members: ${length}`)
    return Array.from({ length }, () => number(name))
  }
  const group = number('group')
  const incarnation = number('incarnation')
  const generation = number('generation')
  const appliedIndex = number('appliedIndex')
  const appliedTerm = number('appliedTerm')
  const configurationIndex = number('configurationIndex')
  const configuration: Configuration = {
    voters: list('voters'),
    outgoing: list('outgoing'),
    learners: list('learners'),
    learnersNext: list('learnersNext'),
  }
  const machine = new Uint8Array(bytes.subarray(offset))
  return {
    group,
    incarnation,
    generation,
    appliedIndex,
    appliedTerm,
    configuration,
    configurationIndex,
    machine,
  }
}

/**
 * Returns the group number from a head row that failed its checksum. The number may be corrupt, so it is only a hint at which replica is
 * damaged.
 */
export function suspectGroup(value: Uint8Array): number | null {
  if (value.length < NUMBER_BYTES) return null
  const group = readUint64(asBuffer(value), 0)
  return Number.isSafeInteger(group) ? group : null
}
