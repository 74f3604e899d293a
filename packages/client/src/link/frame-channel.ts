// What a link offers to its parts, which carry locks, watches, admin requests and probes.

/** What a node has said about itself in its welcome. */
export interface WelcomingNode {
  readonly name: string
  /** The protocol version of the connection. */
  readonly protocol: number
  /** The feature bits, which the client only passes on in a `NodeReport`. */
  readonly features: number
}

export interface FrameChannel {
  readonly address: string
  /** The id of the link's latest request. Ids grow in the order of sending, except for requests that wait for the handshake. */
  lastRequestId: number
  send(frame: Uint8Array): void
  /** Sends a frame that the node should answer at once. */
  ask(frame: Uint8Array): void
  ping(): void
}
