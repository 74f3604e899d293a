// Marks the keyspaces of an adapter. One call of an adapter consists of several calls of the client, which must all run while it closes.

export const IS_ADAPTER: unique symbol = Symbol.for('quorate.isAdapter')

/**
 * An adapter spreads this into the options of `keyspace`.
 * @internal
 */
export const FOR_ADAPTER: object = { [IS_ADAPTER]: true }
