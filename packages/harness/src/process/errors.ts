// Why a command does not even begin.

export const EXIT_USAGE = 2
export const EXIT_SKIPPED = 77

/** What was asked for cannot be: the command ends with `EXIT_USAGE`. */
export class HarnessUsageError extends Error {}

/** This system lacks something: nothing is proved or disproved, and the command ends with `EXIT_SKIPPED`. */
export class UnsupportedEnvironmentError extends Error {}
