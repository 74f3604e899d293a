// What a link offers to its parts, which carry locks, watches, admin requests and probes.

export interface FrameChannel {
  /** The id of the link's latest request. Ids grow in the order of sending, except for requests that wait for the handshake. */
  lastRequestId: number
  send(frame: Uint8Array): void
  /** Sends a frame that the node should answer at once. */
  ask(frame: Uint8Array): void
  ping(): void
}
