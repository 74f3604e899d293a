// Sends requests to other nodes and matches their answers. The network may lose, delay or repeat both.
import type { DirId, PeerFrame } from '@quorate/protocol'
import type { CancellableTimeouts } from './timeouts.ts'

const IDS_PER_BOOT = 2 ** 32

export interface FrameSender {
  /** Sends a frame, which may be lost. */
  send(node: DirId, frame: PeerFrame): void
}

interface Reply<Answer> {
  readonly from: DirId
  readonly answer: Answer
}

interface PendingRpc<Answer> {
  readonly nodes: readonly DirId[]
  readonly resolve: (reply: Reply<Answer>) => void
}

export class RpcClient<Answer> {
  readonly #sender: FrameSender
  readonly #waits: CancellableTimeouts
  readonly #inFlight = new Map<number, PendingRpc<Answer>>()
  #lastId: number

  /** Each `boot` of a node has ids of its own, so that a late answer to an earlier process fits no request of this one. */
  constructor(sender: FrameSender, waits: CancellableTimeouts, boot: number) {
    this.#sender = sender
    this.#waits = waits
    this.#lastId = boot * IDS_PER_BOOT
  }

  /** Sends one request to all of these nodes. Resolves with the first reply; with null if none comes in time, or the node stops. */
  async request(
    nodes: readonly DirId[],
    timeoutMs: number,
    frameOf: (requestId: number) => PeerFrame,
  ): Promise<Reply<Answer> | null> {
    this.#lastId += 1
    const requestId = this.#lastId
    const reply = new Promise<Reply<Answer>>((resolve) => {
      this.#inFlight.set(requestId, { nodes, resolve })
    })
    for (const node of nodes) this.#sender.send(node, frameOf(requestId))
    const first = await this.#waits.withTimeout(timeoutMs, reply)
    this.#inFlight.delete(requestId)
    return first
  }

  /** Handles an answer. It changes nothing if its request has ended, or if its sender was not asked. */
  handleResponse(from: DirId, requestId: number, answer: Answer): void {
    const pending = this.#inFlight.get(requestId)
    if (pending?.nodes.includes(from) === true) pending.resolve({ from, answer })
  }
}
