// Shows a person how far something is, on one line of a terminal; shows nothing elsewhere.
import type { CliContext } from './context.ts'
import { escapeLine } from './escape-controls.ts'

const intervalMs = 250
const backAndErase = '\r\u001b[K'

export interface Progress {
  /** Erases the line. */
  end(): void
}

/** Shows what `line` returns, again and again, on standard error if that is a terminal; shows nothing for the first `afterMs`. */
export function showProgress({ err, screen }: CliContext, line: () => string, afterMs: number = 0): Progress {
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
