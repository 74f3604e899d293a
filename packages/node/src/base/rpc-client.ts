// Sends requests to other nodes and matches the responses to them. The network may lose, delay or duplicate both.
import type { DirId, PeerFrame } from '@quorate/protocol'
import type { CancellableTimeouts } from './timeouts.ts'

const IDS_PER_BOOT = 2 ** 32
/** The ranges repeat after this many boots, so that ids stay safe integers. A node that fails at each start reaches 2^21 boots in months. */
const RANGES = 2 ** 20

export interface FrameSender {
  /** Sends a frame, which may be lost. */
  send(node: DirId, frame: PeerFrame): void
}

export interface PeerAnswer<Answer> {
  readonly from: DirId
  readonly answer: Answer
}

interface PendingRpc<Answer> {
  readonly nodes: readonly DirId[]
  readonly resolve: (reply: PeerAnswer<Answer>) => void
}

export class RpcClient<Answer> {
  readonly #sender: FrameSender
  readonly #waits: CancellableTimeouts
  readonly #inFlight = new Map<number, PendingRpc<Answer>>()
  #lastId: number

  /** Each `boot` uses its own range of request ids, so that a late response to an earlier process never matches a current request. */
  constructor(sender: FrameSender, waits: CancellableTimeouts, boot: number) {
    this.#sender = sender
    this.#waits = waits
    this.#lastId = (boot % RANGES) * IDS_PER_BOOT
  }

  /** Sends the same request to all `nodes` and resolves with the first reply. Resolves with null on timeout or if the node stops. */
  async request(
    nodes: readonly DirId[],
    timeoutMs: number,
    frameOf: (requestId: number) => PeerFrame,
  ): Promise<PeerAnswer<Answer> | null> {
    this.#lastId += 1
    const requestId = this.#lastId
    const reply = new Promise<PeerAnswer<Answer>>((resolve) => {
      this.#inFlight.set(requestId, { nodes, resolve })
    })
    for (const node of nodes) this.#sender.send(node, frameOf(requestId))
    const first = await this.#waits.withTimeout(timeoutMs, reply)
    this.#inFlight.delete(requestId)
    return first
  }

  /** Handles a response. Ignores it if its request is no longer in flight or was not sent to `from`. */
  handleResponse(from: DirId, requestId: number, answer: Answer): void {
    const pending = this.#inFlight.get(requestId)
    if (pending?.nodes.includes(from) === true) pending.resolve({ from, answer })
  }
}
