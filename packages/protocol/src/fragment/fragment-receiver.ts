// Joins the fragments that arrive on one connection (packages/protocol/README.md#fragments).
import { BadFrameError } from '../bytes/bad-frame-error.ts'
import { allocOwned } from '../bytes/allocate.ts'
import { decodeFragment } from './fragment-codec.ts'

/**
 * - `pending`: there is nothing to deliver.
 * - `abandoned`: the sender has given up the payload.
 * - `outOfSequence`: the fragment does not follow the previous one, so the caller must close the connection.
 */
export type FragmentOutcome<Head> =
  | 'pending'
  | 'abandoned'
  | 'outOfSequence'
  | { readonly head: Head; readonly payload: Uint8Array }

interface Incoming<Head> {
  readonly transfer: number
  readonly totalBytes: number
  /** Always below `totalBytes` between two calls of `receive`. */
  receivedBytes: number
  /** Null while the bytes are discarded. The payload is uninitialized from `receivedBytes` on. */
  kept: { readonly head: Head; readonly payload: Uint8Array } | null
}

export class FragmentReceiver<Head> {
  readonly #totalBytesMax: number
  readonly #begin: (head: Uint8Array, totalBytes: number) => Head | null
  #incoming: Incoming<Head> | null = null

  /** `begin` decodes the head of each payload before memory is allocated for it, and returns null to discard the payload. */
  constructor(totalBytesMax: number, begin: (head: Uint8Array, totalBytes: number) => Head | null) {
    this.#totalBytesMax = totalBytesMax
    this.#begin = begin
  }

  /** Whether a payload has begun to arrive, and is not complete. */
  get isReceiving(): boolean {
    return this.#incoming !== null
  }

  /** @throws BadFrameError for a fragment that no correct sender would send, even over a link that loses or repeats frames */
  receive(frame: Uint8Array): FragmentOutcome<Head> {
    const { transfer, totalBytes, offset, head, bytes } = decodeFragment(frame, this.#totalBytesMax)
    if (this.#incoming === null && offset === 0) {
      const decoded = this.#begin(head, totalBytes)
      const kept = decoded === null ? null : { head: decoded, payload: allocOwned(totalBytes) }
      this.#incoming = { transfer, totalBytes, receivedBytes: 0, kept }
    }
    const incoming = this.#incoming
    if (incoming?.transfer !== transfer || incoming.receivedBytes !== offset) return 'outOfSequence'
    if (incoming.totalBytes !== totalBytes)
      throw new BadFrameError('the length of a fragmented payload changed')
    incoming.kept?.payload.set(bytes, offset)
    incoming.receivedBytes += bytes.length
    if (bytes.length > 0 && incoming.receivedBytes < totalBytes) return 'pending'
    this.#incoming = null
    return bytes.length === 0 ? 'abandoned' : (incoming.kept ?? 'pending')
  }

  /** Frees the incomplete payload, and ignores its remaining fragments. */
  discard(): void {
    if (this.#incoming !== null) this.#incoming.kept = null
  }
}
