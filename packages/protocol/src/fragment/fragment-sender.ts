// Sends large payloads over one connection in fragments, slowly enough that other frames overtake them
// (packages/protocol/README.md#fragments).
import assert from 'node:assert/strict'
import { encodeFragment, FRAGMENT_BYTES } from './fragment-codec.ts'

/** Copying this many fragments takes about a millisecond. */
const FRAGMENTS_PER_TURN = 2
/** The next fragment is sent once at most this much of the previous fragment is buffered, so that the link never runs idle. */
const BUFFERED_BYTES_MAX = FRAGMENT_BYTES / 2
/** A connection does not report when its buffer drains, so the sender polls it. The pause doubles up to this many ms. */
const PAUSE_MS_MAX = 32

const noBytes = new Uint8Array(0)

export interface FragmentedBody {
  /** The frame to which the payload belongs, encoded with an empty payload. */
  readonly head: Uint8Array
  /** It is not copied, so it must not change until the transfer has ended or is abandoned. */
  readonly payload: Uint8Array
  /** Asked before each fragment. */
  isAbandoned?(): boolean
  /** Asked before each fragment. Later transfers wait too. */
  mustWait?(): boolean
  /** Called once: after the last fragment, or when the transfer is abandoned or the sender is closed. */
  ended?(): void
}

export interface FragmentSenderDeps {
  readonly frameType: number
  readonly fragmentBytes: number
  readonly connection: { readonly bufferedBytes: number; send(frame: Uint8Array): void }
  readonly timers: {
    after(delayMs: number, callback: () => void): { cancel(): void }
    endOfTurn(callback: () => void): void
  }
}

export class FragmentSender {
  readonly #deps: FragmentSenderDeps
  /** Only the first transfer is in progress. A run of `#pump` is scheduled whenever the queue is not empty. */
  readonly #queue: FragmentedBody[] = []
  #transfer = 1
  #offset = 0
  /**
   * An upper bound on the buffered bytes up to the end of the last fragment. Frames behind that fragment do not count, or a busy connection
   * would never carry another fragment.
   */
  #aheadBytes = 0
  #lastBufferedBytes = 0
  #pauseMs = 1
  #pause: { cancel(): void } | null = null
  #isScheduled = false

  constructor(deps: FragmentSenderDeps) {
    this.#deps = deps
  }

  add(transfer: FragmentedBody): void {
    assert.ok(transfer.payload.length > 0, 'an empty payload needs no fragments')
    this.#queue.push(transfer)
    if (this.#isScheduled) return
    this.#isScheduled = true
    this.#deps.timers.endOfTurn(this.#pump)
  }

  /** Ends all transfers. The sender must not be used afterwards. */
  close(): void {
    this.#pause?.cancel()
    for (const transfer of this.#queue.splice(0)) transfer.ended?.()
  }

  readonly #pump = (): void => {
    let sent = 0
    while (sent < FRAGMENTS_PER_TURN && this.#sendNext()) sent += 1
    if (sent > 0) this.#pauseMs = 1
    if (this.#queue.length === 0) this.#isScheduled = false
    else if (sent > 0) this.#deps.timers.endOfTurn(this.#pump)
    else {
      this.#pause = this.#deps.timers.after(this.#pauseMs, this.#pump)
      this.#pauseMs = Math.min(2 * this.#pauseMs, PAUSE_MS_MAX)
    }
  }

  /** Returns false if there is nothing to do now. */
  #sendNext(): boolean {
    const [transfer] = this.#queue
    if (transfer === undefined) return false
    const { payload } = transfer
    const isAbandoned = transfer.isAbandoned?.() === true
    if (!isAbandoned && (!this.#hasDrained() || transfer.mustWait?.() === true)) return false
    const offset = this.#offset
    const bytes = isAbandoned ? noBytes : payload.subarray(offset, offset + this.#deps.fragmentBytes)
    if (offset > 0 || !isAbandoned) this.#send(transfer, bytes)
    // Sending may have closed the connection, and with it this sender.
    if (this.#queue.length === 0) return false
    this.#offset += bytes.length
    if (!isAbandoned && this.#offset < payload.length) return true
    this.#queue.shift()
    this.#transfer += 1
    this.#offset = 0
    transfer.ended?.()
    return true
  }

  #send({ head, payload }: FragmentedBody, bytes: Uint8Array): void {
    const { connection, frameType } = this.#deps
    const offset = this.#offset
    const fragment = { transfer: this.#transfer, totalBytes: payload.length, offset, bytes }
    connection.send(encodeFragment(frameType, { ...fragment, head: offset === 0 ? head : noBytes }))
    this.#aheadBytes = connection.bufferedBytes
    this.#lastBufferedBytes = this.#aheadBytes
  }

  #hasDrained(): boolean {
    const { bufferedBytes } = this.#deps.connection
    this.#aheadBytes -= Math.max(0, this.#lastBufferedBytes - bufferedBytes)
    this.#lastBufferedBytes = bufferedBytes
    return this.#aheadBytes <= BUFFERED_BYTES_MAX
  }
}
