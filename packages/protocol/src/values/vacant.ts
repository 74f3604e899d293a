// A sentinel that a program can write instead of a value. Reads treat the key as missing, but it still has a version, so a later
// conditional write can detect whether another client has written or deleted the key meanwhile.

/** Stored as a `getOrSet` placeholder whose lease has already expired (decision 20), so no client waits for a load to finish. */
export const VACANT: unique symbol = Symbol('vacant')
