// Encodes and decodes heartbeats and their answers. A node sends each peer one heartbeat per tick, regardless of the number of groups.
import { ByteReader } from '../bytes/byte-reader.ts'
import { ByteWriter } from '../bytes/byte-writer.ts'
import { checkedFrame } from '../frame/length.ts'
import { peerFrameTypes } from '../frame/types.ts'
import type { LedGroup, LeaderEligibility, HeartbeatAnswer, PairHeartbeat } from './peer-frame.ts'

/** `type u8`, seven f64, `flags u8`, two counts u32. */
const HEARTBEAT_BYTES = 66
/** `group u32 | term f64 | leader f64 | receiver f64`. */
const LED_GROUP_BYTES = 28
/** `group u32 | commitIndex f64 | capped u8`. */
const COMMIT_BYTES = 13
/** `type u8`, four f64, `eligibility u8`, `count u32`. */
const ANSWER_BYTES = 38
const heartbeatFlags = { hasLedSet: 1, allowsDelayedAck: 2, confirms: 4, idle: 8 }
const HEARTBEAT_FLAGS = 15
/** A value is encoded on the wire as its index in this list. */
const eligibilities: readonly LeaderEligibility[] = ['fit', 'unfit', 'full', 'stopping']
/** A flag in the byte of the eligibility. */
const EXPIRED_CERTIFICATE = 128

export function encodeHeartbeat(frame: PairHeartbeat): Uint8Array {
  const { ledSet, commits } = frame
  const writer = new ByteWriter(
    HEARTBEAT_BYTES + (ledSet?.length ?? 0) * LED_GROUP_BYTES + commits.length * COMMIT_BYTES,
  )
  writer.u8(peerFrameTypes.heartbeat, 'frame type')
  writer.natural(frame.setNumber, 'setNumber')
  writer.natural(frame.sequence, 'sequence')
  writer.natural(frame.answers, 'answers')
  writer.natural(frame.answersBoot, 'answersBoot')
  writer.logPosition(frame.syncedLog, 'syncedLog')
  writer.milliseconds(frame.confirmedAge, 'confirmedAge')
  writer.milliseconds(frame.wallMs, 'wallMs')
  writer.u8(
    (ledSet === null ? 0 : heartbeatFlags.hasLedSet) |
      (frame.allowsDelayedAck ? heartbeatFlags.allowsDelayedAck : 0) |
      (frame.confirms ? heartbeatFlags.confirms : 0) |
      (frame.idle ? heartbeatFlags.idle : 0),
    'flags',
  )
  if (ledSet !== null) writeLedSet(writer, ledSet)
  writer.u32(commits.length, 'commits')
  for (const { group, commitIndex, capped } of commits) {
    writer.u32(group, 'group')
    writer.natural(commitIndex, 'commitIndex')
    writer.flag(capped)
  }
  return checkedFrame(writer.finish())
}

export function decodeHeartbeat(bytes: Uint8Array): PairHeartbeat {
  const reader = new ByteReader(bytes, 1)
  const setNumber = reader.natural()
  const sequence = reader.natural()
  const answers = reader.natural()
  const answersBoot = reader.natural()
  const syncedLog = reader.logPosition()
  const confirmedAge = reader.milliseconds()
  const wallMs = reader.milliseconds()
  const flags = reader.flags(HEARTBEAT_FLAGS)
  const ledSet = (flags & heartbeatFlags.hasLedSet) === 0 ? null : readLedSet(reader)
  const commits = readCommits(reader)
  reader.end()
  return {
    type: 'heartbeat',
    setNumber,
    sequence,
    answers,
    answersBoot,
    syncedLog,
    confirmedAge,
    wallMs,
    allowsDelayedAck: (flags & heartbeatFlags.allowsDelayedAck) !== 0,
    confirms: (flags & heartbeatFlags.confirms) !== 0,
    idle: (flags & heartbeatFlags.idle) !== 0,
    ledSet,
    commits,
  }
}

export function encodeHeartbeatAnswer(frame: HeartbeatAnswer): Uint8Array {
  const writer = new ByteWriter(ANSWER_BYTES + frame.exceptions.length * 4)
  writer.u8(peerFrameTypes.heartbeatAnswer, 'frame type')
  writer.natural(frame.boot, 'boot')
  writer.natural(frame.setNumber, 'setNumber')
  writer.natural(frame.sequence, 'sequence')
  writer.milliseconds(frame.wallMs, 'wallMs')
  const expiry = frame.hasExpiredCertificate === true ? EXPIRED_CERTIFICATE : 0
  writer.u8(eligibilities.indexOf(frame.eligibility) | expiry, 'eligibility')
  writer.u32(frame.exceptions.length, 'exceptions')
  for (const group of frame.exceptions) writer.u32(group, 'group')
  return checkedFrame(writer.finish())
}

export function decodeHeartbeatAnswer(bytes: Uint8Array): HeartbeatAnswer {
  const reader = new ByteReader(bytes, 1)
  const boot = reader.natural()
  const setNumber = reader.natural()
  const sequence = reader.natural()
  const wallMs = reader.milliseconds()
  const health = reader.u8()
  const eligibility =
    eligibilities[health & ~EXPIRED_CERTIFICATE] ?? reader.fail('unknown leader eligibility value')
  const exceptions: number[] = []
  for (let left = reader.u32(); left > 0; left -= 1) exceptions.push(reader.u32())
  reader.end()
  const answer = {
    type: 'heartbeatAnswer',
    boot,
    setNumber,
    sequence,
    wallMs,
    eligibility,
    exceptions,
  } as const
  return (health & EXPIRED_CERTIFICATE) === 0 ? answer : { ...answer, hasExpiredCertificate: true }
}

function writeLedSet(writer: ByteWriter, ledSet: readonly LedGroup[]): void {
  writer.u32(ledSet.length, 'led set')
  for (const { group, term, leader, receiver } of ledSet) {
    writer.u32(group, 'group')
    writer.natural(term, 'term')
    writer.positive(leader, 'leader')
    writer.positive(receiver, 'receiver')
  }
}

function readLedSet(reader: ByteReader): LedGroup[] {
  const ledSet: LedGroup[] = []
  for (let left = reader.u32(); left > 0; left -= 1) {
    const group = reader.u32()
    const term = reader.natural()
    const leader = reader.positive()
    ledSet.push({ group, term, leader, receiver: reader.positive() })
  }
  return ledSet
}

function readCommits(reader: ByteReader): PairHeartbeat['commits'] {
  const commits: PairHeartbeat['commits'][number][] = []
  for (let left = reader.u32(); left > 0; left -= 1) {
    const group = reader.u32()
    const commitIndex = reader.natural()
    commits.push({ group, commitIndex, capped: reader.flag() })
  }
  return commits
}
