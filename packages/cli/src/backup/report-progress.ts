// Reports the progress of a long operation, as a single updating line on a terminal or as periodic log lines otherwise.
import type { CliContext } from '../context.ts'
import { type ProgressDisplay, showProgress } from '../terminal/progress.ts'

const INTERVAL_MS = 10_000

export function reportProgress(context: CliContext, line: () => string): ProgressDisplay {
  if (context.screen.errIsTerminal) return showProgress(context, line, 1_000)
  const timer = setInterval(() => context.err(`${line()}\n`), INTERVAL_MS)
  return { end: () => clearInterval(timer) }
}
