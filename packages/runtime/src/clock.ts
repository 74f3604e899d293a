/** The source of time. Both clocks are injected, so that a whole cluster can run under virtual time. */
export interface Clock {
  /** Fractional milliseconds since an arbitrary point in this process. The value never decreases. */
  monotonicMs(): number
  /**
   * Milliseconds since the Unix epoch according to this machine. The value may jump in either direction, so no decision depends on it
   * alone.
   */
  wallMs(): number
}
