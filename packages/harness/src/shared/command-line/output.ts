// Output helpers for harness programs, which report progress on stderr, results on stdout, and an exit code.
import {
  EXIT_SKIPPED,
  EXIT_USAGE,
  UnsupportedEnvironmentError,
  HarnessUsageError,
  StartError,
} from '../os/errors.ts'
import { postponeAnnouncement } from '../os/waits.ts'

const EXIT_INTERRUPTED = 130

/** Escapes NUL, because grep would otherwise treat the output as binary. The keys of fill leases start with NUL. */
const printable = (text: string): string => text.replaceAll('\0', '\\0')

export function progress(text: string): void {
  postponeAnnouncement()
  process.stderr.write(`${printable(text)}\n`)
}

export function printLine(text: string): void {
  postponeAnnouncement()
  process.stdout.write(`${printable(text)}\n`)
}

/** Runs a program's main function, and exits with the code that it returns. Child processes are killed on exit. */
export async function runMain(main: () => Promise<number>): Promise<void> {
  // Exit explicitly, because by default a signal ends the process without the `exit` event, whose handler kills the children.
  for (const signal of ['SIGINT', 'SIGTERM'] as const)
    process.once(signal, () => process.exit(EXIT_INTERRUPTED))
  // Exit explicitly, because nodes left over after a failure would keep this process alive. The `exit` handler kills them.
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
  if (error instanceof StartError) {
    progress(`FAILED ${error.message}`)
    return 1
  }
  progress(`FAILED ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
  return 1
}
