// Errors that prevent a command from starting.

export const EXIT_USAGE = 2
export const EXIT_SKIPPED = 77

/** The arguments are invalid. The command exits with `EXIT_USAGE`. */
export class HarnessUsageError extends Error {}

/** This system lacks a prerequisite, so the test neither passes nor fails. The command exits with `EXIT_SKIPPED`. */
export class UnsupportedEnvironmentError extends Error {}

/** A node did not start. The message has the cause, so the command prints no stack trace. It exits with 1. */
export class StartError extends Error {}
