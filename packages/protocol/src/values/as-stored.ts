// An internal option of conditional writes. The adapters may load another copy of the client, so its key is a registered symbol.
const SEES_STORED: unique symbol = Symbol.for('quorate.seesStored')

export interface AsStoredOption {
  readonly [SEES_STORED]?: true
}

/** The condition sees whatever is stored, also a placeholder, an invalidated entry, and an entry in its stale window. */
export const AS_STORED: AsStoredOption = { [SEES_STORED]: true }

export const isAsStored = (options: object): boolean => SEES_STORED in options
