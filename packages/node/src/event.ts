// Events for the operator of a node.

/** One event of a node's log: a stable code, and further fields that depend on the code. */
export interface NodeEvent {
  /** The kind of event. */
  readonly code: string
  readonly [fact: string]: unknown
}
