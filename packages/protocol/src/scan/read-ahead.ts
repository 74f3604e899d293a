// An internal option of `scan`, for a caller that will take all entries and spends time on each.

/** With this option, the nodes read the next page while the caller works on the current one. */
export const READ_AHEAD: unique symbol = Symbol.for('quorate.readAhead')

export interface ReadAheadOption {
  readonly [READ_AHEAD]?: boolean | undefined
}
