// Tells which failures pass by themselves, such as an election or a lost connection, and paces the attempts during one.
import { setTimeout as sleep } from 'node:timers/promises'
import type { CallOptions } from '@quorate/inspection'
import { QuorateError } from '@quorate/protocol'
import { HintedError } from '../exit-code.ts'
import { KeyError, type RespCommand, type RespReply } from './resp.ts'

/** The socket has failed, so its pending requests may or may not have run. */
export class SocketError extends HintedError {}

const REDIS_CODES = /^(?:BUSY|CLUSTERDOWN|LOADING|MASTERDOWN|NOREPLICAS|TRYAGAIN)(?: |$)/
/** Quorate puts its code behind ERR (docs/guide/errors.md). */
const QUORATE_CODES =
  /^ERR (?:ABORTED|CANNOT_CONNECT|CLOSED|LATE|LEADERSHIP_LOST|MOVED|NO_LEADER|NOT_LEADER|OVERLOADED|REPLICA_STOPPED|SESSIONS_FULL|SESSION_EXPIRED|SESSION_WINDOW|TIMEOUT|TRYAGAIN|WRONG_SHARD): /
/** An EXEC that is refused itself quotes the cause behind these words. */
const DISCARDED = 'EXECABORT Transaction discarded because of: '
/** This reason for OVERLOADED means that the database is full, which lasts. */
const FULL_DATABASE = '(protected_entries)'

const BACKOFF_MS_MIN = 50
const BACKOFF_MS_MAX = 1_000

/** Each node of Quorate serves all keys, so its MOVED is only advice, and the same node accepts the command later. */
export function isTransient(reply: RespReply | undefined, isQuorate: boolean): boolean {
  if (!(reply instanceof KeyError)) return false
  const message = reply.message.replace(DISCARDED, '')
  if (REDIS_CODES.test(message) || (isQuorate && reply.code === 'MOVED')) return true
  return QUORATE_CODES.test(message) && !message.includes(FULL_DATABASE)
}

/** Returns true for a lost connection, and for a new one that failed for another reason than its password. */
export const isConnectionFailure = (error: unknown): error is Error =>
  error instanceof SocketError || (error instanceof QuorateError && error.code === 'CANNOT_CONNECT')

/** Returns the places of the commands to repeat. A transaction is repeated whole, and no other command that has succeeded. */
export function placesToRepeat(
  commands: readonly RespCommand[],
  replies: readonly RespReply[],
  isQuorate: boolean,
): number[] {
  const places: number[] = []
  let [start, isInTransaction, hasFailed] = [0, false, false]
  for (const [at, [name]] of commands.entries()) {
    hasFailed ||= isTransient(replies[at], isQuorate)
    isInTransaction = name === 'MULTI' || (isInTransaction && name !== 'EXEC')
    if (isInTransaction) continue
    if (hasFailed) for (let place = start; place <= at; place += 1) places.push(place)
    ;[start, hasFailed] = [at + 1, false]
  }
  return places
}

/** The pauses between the attempts of one request. */
export class Backoff {
  readonly #call: CallOptions
  readonly #startedAt = performance.now()
  #pauseMs = BACKOFF_MS_MIN

  constructor(call: CallOptions) {
    this.#call = call
  }

  /** Resolves with false, and at once, if the request has been failing for the whole timeout. */
  async pause(): Promise<boolean> {
    const { timeout, signal } = this.#call
    if (performance.now() - this.#startedAt >= timeout) return false
    // The jitter keeps the many requests of a copy from returning to an overloaded server together.
    await sleep(this.#pauseMs * (0.5 + Math.random() / 2), null, { signal })
    this.#pauseMs = Math.min(BACKOFF_MS_MAX, 2 * this.#pauseMs)
    return true
  }
}

/** Repeats `connect` while it cannot reach its server, until the timeout. */
export async function untilConnected<Result>(
  connect: () => Promise<Result>,
  call: CallOptions,
): Promise<Result> {
  for (const backoff = new Backoff(call); ;) {
    try {
      return await connect()
    } catch (error) {
      if (!isConnectionFailure(error) || !(await backoff.pause())) throw error
    }
  }
}
