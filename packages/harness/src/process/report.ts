// How runs report: progress on stderr, the outcome on stdout.
import { EXIT_SKIPPED, NotHereError } from './refusal.ts'

export function progress(text: string): void {
  process.stderr.write(`${text}\n`)
}

export function printLine(text: string): void {
  process.stdout.write(`${text}\n`)
}

/** Prints what this machine cannot do; returns the exit code for it. */
export function skip(reason: string): number {
  printLine(`SKIPPED: ${reason}`)
  return EXIT_SKIPPED
}

/** Runs a program's main function, which returns the exit code. An error becomes a message and code 1. Children end with the program. */
export async function runMain(main: () => Promise<number>): Promise<void> {
  let code = 1
  // A signal alone would end the process without the `exit` event, on which the children are killed.
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => process.exit(code))
  try {
    code = await main()
  } catch (error) {
    if (error instanceof NotHereError) code = skip(error.message)
    else printLine(`FAILED ${error instanceof Error ? (error.stack ?? error.message) : String(error)}`)
  }
  // Nodes that a failure left behind would keep this process alive; the `exit` event kills them.
  process.exit(code)
}
