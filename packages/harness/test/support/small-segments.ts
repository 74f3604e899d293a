// Settings for simulated nodes in tests that are not about the log.

/** A new node writes a ballast file of one segment, up to 16 MiB. At that size, it takes much of the time of a short test. */
export const smallSegments = { segmentBytes: 1_048_576 }
