// Accounts for the work of commands, without their waiting, for SLOWLOG, INFO and `quorate clients` (docs/internals/node.md, "Clients'
// work").
//
// A large program counts for the time for which it holds the worker, and a retry that gets a stored reply reports no work. Until a command
// has its answer, the connection's meter takes its work to equal that of the previous command; SLOWLOG and INFO do not.
import {
  type ClientIdentity,
  COST_UNIT_US,
  type KeyPage,
  type OpenMeter,
  redisCommandCost,
  type ConnectionMeter,
} from '@quorate/protocol'

/** A program that is no transaction begins no further command after this much work. */
const SHARED_US_MAX = 5_000
/** The estimated work of decoding and filtering a key at the port. */
const LISTED_KEY_US = 1

/** The work of one connection. */
export class ConnectionWork {
  /** The measured work of the last command that a leader answered. */
  lastUs = 0
  readonly #open: () => ConnectionMeter | null
  /** Null until the node has started. */
  #meter: ConnectionMeter | null
  #isClosed = false

  constructor(openMeter: OpenMeter | undefined, identify: () => ClientIdentity) {
    this.#open = () => (this.#isClosed ? null : (openMeter?.(identify) ?? null))
    this.#meter = this.#open()
  }

  get msPerSecond(): number {
    return this.#meter?.workMsPerSecond ?? 0
  }

  charge(us: number): void {
    this.#meter ??= this.#open()
    this.#meter?.charge(us)
  }

  recordCall(): void {
    this.#meter?.recordCall()
  }

  close(): void {
    this.#isClosed = true
    this.#meter?.close()
  }
}

/** The measured work of one command or transaction, in all its runs. A native operation has none, so that it reads no clock. */
export class CommandWork {
  us = 0
  readonly #connection: ConnectionWork

  constructor(connection: ConnectionWork) {
    this.#connection = connection
  }

  /** Adds work of the port. The connection is charged at once, because a command can take many seconds. */
  add(us: number): void {
    this.us += us
    this.#connection.charge(us)
  }

  /** Adds work of a leader. */
  reported(us: number): void {
    this.add(us)
    this.#connection.lastUs = us
  }

  /** Adds the work of a page of keys, at the leader and at the port. */
  scanned(workUs: KeyPage['workUs'], keys: number): void {
    this.reported(workUs?.[0] ?? 0)
    this.add(keys * LISTED_KEY_US)
  }

  /**
   * Assumes that a command without an answer was like the last one with an answer. Otherwise a client would vanish from the ranking when
   * its load makes its own calls time out. The guess stays out of SLOWLOG and INFO.
   */
  unanswered(): void {
    this.#connection.charge(this.#connection.lastUs)
  }
}

/** Estimates the work of a command from its size. It stands for the parsing, and for native operations, which no leader times. */
export const estimatedUs = ({
  argv,
  bytes,
}: {
  readonly argv: readonly Buffer[]
  readonly bytes: number
}): number => COST_UNIT_US * redisCommandCost(argv.length, bytes)

/**
 * Divides a program's work among its commands. Of the first `ran`, only the last can have been long, so the small commands before it get no
 * more than their part of `SHARED_US_MAX`. A discarded run has a `ran` of 0, and is divided evenly. `ofHandler` gets the work of the
 * commands that a handler has made.
 */
export function reportProgram(
  commands: readonly { readonly work?: CommandWork }[],
  ofHandler: CommandWork | null,
  workUs: number,
  ran: number,
): void {
  const count = ran === 0 ? commands.length : ran
  const excess = ran === 0 ? 0 : Math.max(0, workUs - SHARED_US_MAX)
  for (let at = 0; at < count; at += 1) {
    const work = commands[at]?.work ?? ofHandler
    work?.reported((workUs - excess) / count + (at === count - 1 ? excess : 0))
  }
}

/** A client's name can have a megabyte, and the status of a node must fit into one frame. */
const SHOWN_NAME_LENGTH = 128

/** A long name is copied, because a substring would keep all of it in memory after its connection has closed. */
export const shownNameOf = ({ name }: { readonly name: string }): string | null =>
  name.length > SHOWN_NAME_LENGTH ? Buffer.from(name.slice(0, SHOWN_NAME_LENGTH)).toString() : name || null
