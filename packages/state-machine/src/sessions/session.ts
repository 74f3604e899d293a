// A client session, which lets the shard deduplicate retries (docs/internals/sessions.md), and its row format (kind 3).
import type { SessionId } from '@quorate/protocol'
import { limits } from '@quorate/protocol'
import { BadStateError } from '../rows/bad-state-error.ts'
import { AnswerWindow } from './answer-window.ts'
import { type HashValue, hashOf } from '../hash.ts'
import { rowReader } from '../rows/row-reader.ts'
import { rowWriter } from '../rows/row-writer.ts'
import { decodeStoredAnswer, encodeStoredAnswer, type StoredAnswer, withOwnBytes } from './stored-answer.ts'

export interface StoredSession {
  readonly id: SessionId
  /** The client has received an answer for, or given up on, every sequence number up to this value. Never decreases. */
  ackedUpTo: number
  /** The log clock when the session was last used, in ms. */
  lastUse: number
  readonly answers: AnswerWindow
}

const SESSION_FORMAT = 1
const SESSION_HEAD_BYTES = 21
const SESSION_KEY_BYTES = 12

export function sessionName(id: SessionId): string {
  return `${id.group}.${id.version}`
}

/** With a spread, V8 would give the clones of each checkpoint a new hidden class, and discard the optimized code that applies commands. */
export function cloneSession({ id, ackedUpTo, lastUse, answers }: StoredSession): StoredSession {
  return { id, ackedUpTo, lastUse, answers: answers.clone() }
}

/** Stores an answer for a new sequence. */
export function storeAnswer({ answers }: StoredSession, sequence: number, stored: StoredAnswer): void {
  const { answer } = stored
  const { epoch, version, t } = answer.position
  if (answer.type === 'applied' && answer.result.type === 'written' && answer.result.version === version)
    answers.setWritten(sequence, epoch, version, t)
  else answers.setOther(sequence, withOwnBytes(stored))
}

export function hashSession({ id, ackedUpTo, lastUse, answers }: StoredSession): HashValue {
  const { low, high } = answers.hash()
  return hashOf([id.group, id.version, ackedUpTo, lastUse, answers.size, low, high], [])
}

/** Encodes the group and version as big-endian, so that session rows sort in the order the sessions were opened. */
export function sessionRowKey(id: SessionId): Uint8Array {
  const key = new Uint8Array(SESSION_KEY_BYTES)
  const view = new DataView(key.buffer)
  view.setUint32(0, id.group)
  view.setBigUint64(4, BigInt(id.version))
  return key
}

export function encodeSessionRow(session: StoredSession): Uint8Array {
  const row = rowWriter(SESSION_HEAD_BYTES + session.answers.bytes)
  row.u8(SESSION_FORMAT)
  row.number(session.ackedUpTo)
  row.number(session.lastUse)
  row.u32(session.answers.size)
  for (const sequence of session.answers.sequences()) {
    const answer = session.answers.get(sequence)
    if (answer !== undefined) encodeStoredAnswer(row, sequence, answer)
  }
  return row.finish()
}

export function decodeSessionRow(key: Uint8Array, bytes: Uint8Array): StoredSession {
  const id = decodeSessionKey(key)
  const name = `session row ${sessionName(id)}`
  const row = rowReader(bytes, name)
  const format = row.u8()
  if (format !== SESSION_FORMAT) throw new BadStateError(`${name}: unknown format ${format}`)
  const session: StoredSession = {
    id,
    ackedUpTo: row.number(),
    lastUse: row.number(),
    answers: new AnswerWindow(),
  }
  const count = row.u32()
  if (count > limits.sessionWindow) throw new BadStateError(`${name}: too many stored answers (${count})`)
  for (let answer = 0; answer < count; answer++) {
    const [sequence, stored] = decodeStoredAnswer(row)
    const inWindow = sequence > session.ackedUpTo && sequence <= session.ackedUpTo + limits.sessionWindow
    if (!inWindow || session.answers.get(sequence) !== undefined)
      throw new BadStateError(`${name}: sequence ${sequence} is duplicated or outside the session window`)
    storeAnswer(session, sequence, stored)
  }
  row.end()
  return session
}

function decodeSessionKey(key: Uint8Array): SessionId {
  if (key.length !== SESSION_KEY_BYTES)
    throw new BadStateError(`session row: invalid key length ${key.length}`)
  const view = new DataView(key.buffer, key.byteOffset, key.byteLength)
  const version = view.getBigUint64(4)
  if (version === 0n || version > BigInt(Number.MAX_SAFE_INTEGER)) {
    throw new BadStateError(`session row: invalid version ${version}`)
  }
  return { group: view.getUint32(0), version: Number(version) }
}
