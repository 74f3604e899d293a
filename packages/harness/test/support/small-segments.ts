// Settings for simulated nodes in tests that are not about the log.

/** A node fills each new segment with zeros. At the default size of 64 MiB, that is much of the time of a short test. */
export const smallSegments = { segmentBytes: 1_048_576 }
