// How a program reports: progress on stderr, the outcome on stdout, and an exit code.
import { EXIT_SKIPPED, EXIT_USAGE, UnsupportedEnvironmentError, HarnessUsageError } from './errors.ts'

const EXIT_INTERRUPTED = 130

/** The keys of fill leases begin with a NUL, and grep takes any output that has one for binary. */
const printable = (text: string): string => text.replaceAll('\0', '\\0')

export function progress(text: string): void {
  process.stderr.write(`${printable(text)}\n`)
}

export function printLine(text: string): void {
  process.stdout.write(`${printable(text)}\n`)
}

/** Runs a program's main function, and ends the process with the exit code that it returns. Children end with the program. */
export async function runMain(main: () => Promise<number>): Promise<void> {
  // A signal alone would end the process without the `exit` event, on which the children are killed.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(EXIT_INTERRUPTED))
  // Nodes that a failure left behind would keep this process alive; the `exit` event kills them.
  process.exit(await main().catch(explain))
}

/** Prints why a program has ended early; returns the exit code. */
function explain(error: unknown): number {
  if (error instanceof HarnessUsageError) {
    progress(error.message)
    return EXIT_USAGE
  }
  if (error instanceof UnsupportedEnvironmentError) {
    progress(`SKIPPED: ${error.message}`)
    return EXIT_SKIPPED
  }
  progress(`FAILED ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
  return 1
}
