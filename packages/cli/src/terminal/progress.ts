// Shows progress on a single, updating terminal line. Nothing is shown without a terminal.
import { escapeLine } from '@quorate/inspection'
import type { CliContext } from '../context.ts'

const intervalMs = 250
const backAndErase = '\r\u001b[K'

export interface ProgressDisplay {
  /** Erases the line. */
  end(): void
}

/** Repeatedly draws the result of `line` on standard error, if that is a terminal. Nothing is shown during the first `afterMs`. */
export function showProgress(
  { err, screen }: CliContext,
  line: () => string,
  afterMs: number = 0,
): ProgressDisplay {
  if (!screen.errIsTerminal) return { end: () => undefined }
  const start = performance.now()
  let shown = false
  const show = () => {
    if (performance.now() - start < afterMs) return
    shown = true
    err(`${backAndErase}${escapeLine(line()).slice(0, screen.columns - 1)}`)
  }
  show()
  const timer = setInterval(show, intervalMs)
  return {
    end: () => {
      clearInterval(timer)
      if (shown) err(backAndErase)
    },
  }
}
