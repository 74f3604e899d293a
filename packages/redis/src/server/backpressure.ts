// Decides when the port reads a client's socket (docs/internals/backpressure.md, "Redis clients that do not read").
//
// The socket is paused while commands wait, so a client that reads its replies cannot get far ahead. A client without an event loop writes
// a whole pipeline before it reads, and the two sides would then wait for each other. The port therefore reads on while a client is
// *stalled*: replies wait for it, and it has taken none of them for `STALL_MS`. The port keeps that input unparsed, because its replies
// could be far larger. Redis reads all input and buffers all replies, so a bulk load has no backpressure there.
//
// It also reads on while the commands wait for an election, because a paused socket would not report that their client has left. After
// a stall of the process it reads on too, because the replies wait for the end of the old input.
import type { Socket } from 'node:net'
import type { TurnBudget } from '@quorate/runtime'
import type { CommandReader } from '../protocol/command-reader.ts'
import type { ClientMemory, MemoryHolder } from '../state/client-memory.ts'
import type { PortRuntime } from '../state/port-runtime.ts'

/** The socket is paused once more than this many bytes of commands are waiting to start. */
export const UNPARSED_BYTES_MAX = 65_536
/**
 * A client that writes a whole pipeline waits this long once. With less, a client that reads over a slow link would often look stalled.
 * Until a client is stalled, up to 16 MiB of its replies are under way without counting against the memory of such clients. Dozens of
 * clients that pipeline reads of 1 MB therefore need a node with more than 512 MiB.
 */
export const STALL_MS = 100
/** About the memory of a connection without any commands. */
const CONNECTION_BYTES = 16_384
/** How much input the port takes during an election (16 MiB), and how often a paused connection asks whether it waits for one. */
const ELECTION_BYTES_MAX = 16_777_216
const ELECTION_CHECK_MS = 50
/** This is the size of a full TLS record. Shorter chunks do not count, so that small commands never pause a socket. */
const LONG_CHUNK_BYTES = 16_384

export interface BackpressureDeps {
  readonly clientMemory: ClientMemory
  readonly turnBudget: TurnBudget
  readonly runtime: PortRuntime
  readonly after: (ms: number, run: () => void) => void
}

export interface BackpressureOwner extends MemoryHolder {
  /** False if the client must not make the node hold more input, for example before it has authenticated. */
  readonly mayReadOn: boolean
  readonly abandoned: {
    readonly holdsReplies: boolean
    readonly awaitsClose: boolean
    hasWaitedForElection(): boolean
  }
  /** The bytes of the replies that the kernel has not taken, with an estimate for the commands in flight. */
  readonly heldReplyBytes: number
  /** The bytes of the parsed commands of a client that has left, and otherwise 0. */
  readonly leftoverBytes: number
}

export class Backpressure {
  /** True while the connection counts against the node's `ClientMemory`. The owner must then call `count` after each change. */
  isCounted = false
  readonly #socket: Socket
  readonly #reader: CommandReader
  readonly #deps: BackpressureDeps
  readonly #owner: BackpressureOwner
  #isPaused = false
  #isStalled = false
  #isWatching = false
  #isElectionCheckDue = false
  #isReleased = false
  /** The lengths of the socket's two write queues at the last look. */
  #streamBytes = 0
  #handleBytes = 0

  constructor(socket: Socket, reader: CommandReader, deps: BackpressureDeps, owner: BackpressureOwner) {
    this.#socket = socket
    this.#reader = reader
    this.#deps = deps
    this.#owner = owner
  }

  pause(): void {
    this.#isPaused = true
    this.#socket.pause()
  }

  resume(): void {
    if (!this.#isPaused) return
    this.#isPaused = false
    this.#socket.resume()
  }

  /** Called after a chunk of input has been handled. Pauses the socket for the rest of a turn whose budget is used up. */
  received(bytes: number): void {
    // A KiB takes about a microsecond.
    if (bytes < LONG_CHUNK_BYTES || this.#deps.turnBudget.tryOvertake(bytes / 1_024) || this.#isPaused) return
    // After a stall, a paused socket would end the wait before the old input has ended.
    if (this.#owner.abandoned.holdsReplies || this.#owner.abandoned.awaitsClose) return
    this.#socket.pause()
    this.#deps.runtime.timers.endOfTurn(() => {
      if (!this.#isPaused) this.#socket.resume()
    })
  }

  /** Called while more than `UNPARSED_BYTES_MAX` of commands wait. */
  limitInput(): void {
    if (this.#isStalled && this.#hasWritten()) this.#isStalled = false
    if (this.#isStalled && this.#owner.mayReadOn) return this.resume()
    this.#pauseOrReadOn()
    this.watch()
  }

  #pauseOrReadOn(): void {
    const { clientMemory, after } = this.#deps
    const { abandoned, mayReadOn } = this.#owner
    const needsEnd =
      abandoned.holdsReplies ||
      (this.#reader.unreadBytes < ELECTION_BYTES_MAX &&
        (abandoned.awaitsClose || abandoned.hasWaitedForElection()))
    // Half of the memory stays free, because reading on must not evict a client that reads its replies.
    if (needsEnd && mayReadOn && !clientMemory.isHalfFull) {
      this.resume()
      return this.count()
    }
    this.pause()
    if (this.#isElectionCheckDue) return
    this.#isElectionCheckDue = true
    after(ELECTION_CHECK_MS, () => {
      this.#isElectionCheckDue = false
      // A closing connection has resumed its socket to discard input, and must not be paused again.
      if (this.#isPaused && !this.#socket.destroyed && this.#owner.mayReadOn) this.#pauseOrReadOn()
    })
  }

  /** Called when the socket's buffer may be full. Finds out whether the client is stalled. */
  watch(): void {
    if (this.#isWatching || this.#isStalled || this.#isReleased || !this.#isFull) return
    this.#isWatching = true
    this.#hasWritten()
    // After a long turn of the event loop, timers run before the socket has had a chance to write.
    this.#deps.after(STALL_MS, () => this.#deps.runtime.timers.endOfTurn(() => this.#check()))
  }

  drained(): void {
    this.#isStalled = false
    // The queues may have the same lengths again by the next look.
    this.#streamBytes = Infinity
  }

  /** Counts the connection from now on, until its client has caught up. This may evict the connection. */
  count(): void {
    if (this.#isReleased) return
    const { unreadBytes } = this.#reader
    const { clientMemory } = this.#deps
    this.isCounted = this.#isStalled || unreadBytes > UNPARSED_BYTES_MAX || this.#socket.destroyed
    if (!this.isCounted) return clientMemory.release(this.#owner)
    const commandBytes = unreadBytes + this.#owner.leftoverBytes
    clientMemory.update(this.#owner, CONNECTION_BYTES + commandBytes + this.#owner.heldReplyBytes)
  }

  /** Called when the connection has ended. */
  release(): void {
    this.#isReleased = true
    this.isCounted = false
    this.#deps.clientMemory.release(this.#owner)
  }

  #check(): void {
    this.#isWatching = false
    if (!this.#isFull || this.#hasWritten()) return this.watch()
    this.#isStalled = true
    if (this.#owner.mayReadOn) this.resume()
    this.count()
  }

  /**
   * No command starts while `writableNeedDrain` is true, however few bytes are left. That flag alone would also be true after a long write
   * that the kernel has taken at once, and false after `end`.
   */
  get #isFull(): boolean {
    const { writableLength, writableHighWaterMark, writableNeedDrain } = this.#socket
    return writableLength >= (writableNeedDrain ? 1 : writableHighWaterMark)
  }

  /** Returns true if the kernel has taken bytes since the last call. */
  #hasWritten(): boolean {
    const [streamBytes, handleBytes] = [this.#socket.writableLength, writeQueueSizeOf(this.#socket)]
    const hasWritten = streamBytes < this.#streamBytes || handleBytes !== this.#handleBytes
    this.#streamBytes = streamBytes
    this.#handleBytes = handleBytes
    return hasWritten
  }
}

/**
 * Returns what is left of the write in progress. A stream counts a write of many megabytes until its last byte has left, so Node's own idle
 * timeout looks at this field too. That timeout is of no use here, because input restarts it.
 */
function writeQueueSizeOf(socket: Socket): number {
  const handle = Reflect.get(socket, '_handle') as { readonly writeQueueSize?: number } | null | undefined
  return handle?.writeQueueSize ?? 0
}
