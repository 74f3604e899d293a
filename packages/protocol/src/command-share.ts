// The interface between the port for Redis clients and the shares of its node (docs/internals/node.md, "Shares").

export interface CommandSize {
  /** Commands of one kind take about equally long on an idle node. Null if the time of this command says nothing. */
  readonly kind: string | null
  /** The number of its arguments, with its name. */
  readonly words: number
  /** The bytes of the command, and those that its reply is expected to have. */
  readonly bytes: number
}

/** The share of one connection. */
export interface CommandShare {
  /** For how long commands of the connection have waited for their share, ms. */
  readonly heldMs: number
  /** Sets the secret that the connection has shown; null for none. */
  useToken(token: string | null): void
  /** Called for each command. Returns true if nobody else asks: then the command needs no `carryOut`. */
  asksAlone(): boolean
  /** Calls `run` when it is the command's turn, or when the share is closed. Commands begin in the order of these calls. */
  carryOut<Reply>(size: CommandSize, run: () => Promise<Reply>): Promise<Reply>
  close(): void
}
