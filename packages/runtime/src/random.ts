/** A source of randomness, injected so that a seed reproduces a run. */
export interface Random {
  /** Uniform in [0, 1). */
  next(): number
  /** Returns `length` unpredictable bytes, for identities; in a simulation they come from the seed. */
  bytes(length: number): Uint8Array
}
