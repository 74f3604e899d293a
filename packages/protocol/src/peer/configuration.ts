// The binary encoding of a Raft configuration, used in configuration entries, checkpoints and snapshots (dissertation 4.3).
import assert from 'node:assert/strict'
import type { Configuration, ReplicaId } from '@quorate/raft'
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { limits } from '../limits.ts'

const CONFIGURATION_VERSION = 1

/** Encodes a configuration; asserts that it is well formed. */
export function encodeConfiguration(configuration: Configuration): Uint8Array {
  const problem = validateConfiguration(configuration)
  if (problem !== null) assert.fail(`${problem}: ${JSON.stringify(configuration)}`)
  const { voters, outgoing, learners, learnersNext } = configuration
  const lists = [voters, outgoing, learners, learnersNext]
  const writer = new ByteWriter(lists.reduce((length, list) => length + 1 + list.length * 8, 1))
  writer.u8(CONFIGURATION_VERSION, 'configuration version')
  for (const list of lists) {
    writer.u8(list.length, 'configuration list')
    for (const replica of list) writer.positive(replica, 'replica')
  }
  return writer.finish()
}

/**
 * Decodes a configuration that spans all of `bytes`. It may have no voters, because a replica may not know its group's members yet.
 * @throws BadFrameError
 */
export function decodeConfiguration(bytes: Uint8Array): Configuration {
  const reader = new ByteReader(bytes)
  if (reader.u8() !== CONFIGURATION_VERSION) reader.fail('unknown configuration version')
  const voters = readList(reader)
  const outgoing = readList(reader)
  const learners = readList(reader)
  const learnersNext = readList(reader)
  reader.end()
  const configuration: Configuration = { voters, outgoing, learners, learnersNext }
  const problem = validateConfiguration(configuration)
  if (problem !== null) reader.fail(problem)
  return configuration
}

function readList(reader: ByteReader): ReplicaId[] {
  const length = reader.u8()
  const list: ReplicaId[] = []
  for (let at = 0; at < length; at += 1) list.push(reader.positive())
  return list
}

/** Returns a description of the problem, or null if the configuration is valid. */
function validateConfiguration({ voters, outgoing, learners, learnersNext }: Configuration): string | null {
  for (const list of [voters, outgoing, learners, learnersNext]) {
    if (list.length > limits.configurationReplicas) return 'too many replicas in a list'
    if (!isAscending(list)) return 'replica list is not strictly ascending'
  }
  if (voters.length === 0 && outgoing.length > 0) return 'joint configuration has no voters'
  if (overlap(learners, voters) || overlap(learners, outgoing)) return 'a replica is both learner and voter'
  if (overlap(learnersNext, voters) || overlap(learnersNext, learners))
    return 'a replica in learnersNext is already a voter or learner'
  if (learnersNext.some((replica) => !outgoing.includes(replica)))
    return 'a replica in learnersNext is not an outgoing voter'
  return null
}

function isAscending(list: readonly ReplicaId[]): boolean {
  return list.every((replica, at) => at === 0 || (list[at - 1] ?? 0) < replica)
}

function overlap(left: readonly ReplicaId[], right: readonly ReplicaId[]): boolean {
  return left.some((replica) => right.includes(replica))
}
