// Tells a command that moves data whether it is the only client that calls the nodes (decision 133).
import type { ListedNode } from '@quorate/inspection'

/** The cluster is idle once no other client has called for this long. */
const IDLE_MS = 2_000
/** The pause between two polls of an idle cluster, which is about as long as a client that starts has to compete with the command. */
const POLL_MS = 200
/** A poll shows an idle cluster only for this long after it was sent, so that a node that stops answering slows the command down in time. */
const VALID_MS = 1_500

/** Returns the time since another client called any node, in ms. Returns null if a node is unreachable or does not say. */
export function othersCalledMsAgo(nodes: readonly ListedNode[]): number | null {
  let msAgo = Infinity
  for (const node of nodes) {
    const ofNode = node.state === 'unreachable' ? undefined : node.othersCalledMsAgo
    if (ofNode === undefined) return null
    msAgo = Math.min(msAgo, ofNode ?? Infinity)
  }
  return nodes.length === 0 ? null : msAgo
}

/** It has no timer, and polls only while the command asks it, so nothing has to stop it. */
export class IdleMonitor {
  readonly #fetchNodes: () => Promise<readonly ListedNode[]>
  readonly #now: () => number
  #idleUntil = -Infinity
  /** Infinity while a poll is in flight. */
  #nextPollAt = 0

  /** `fetchNodes` must use the command's own client, and never rejects. `now` returns monotonic time in ms. */
  constructor(fetchNodes: () => Promise<readonly ListedNode[]>, now: () => number) {
    this.#fetchNodes = fetchNodes
    this.#now = now
  }

  /** Answers from the last poll, and starts the next one if it is due. */
  isIdle(): boolean {
    const now = this.#now()
    if (now >= this.#nextPollAt) void this.poll()
    return now < this.#idleUntil
  }

  async poll(): Promise<readonly ListedNode[]> {
    const sentAt = this.#now()
    this.#nextPollAt = Infinity
    const nodes = await this.#fetchNodes()
    const msAgo = othersCalledMsAgo(nodes) ?? 0
    this.#idleUntil = msAgo >= IDLE_MS ? sentAt + VALID_MS : -Infinity
    // A status costs a busy node time, so it is not asked again before it could be idle.
    this.#nextPollAt = this.#now() + Math.max(POLL_MS, IDLE_MS - msAgo)
    return nodes
  }
}
