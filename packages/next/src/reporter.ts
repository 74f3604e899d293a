// Reports the failures that the handlers hide from Next.js, which would answer them with an error page.
import { types } from 'node:util'
import { QuorateError } from '@quorate/client'

/** During an outage every request fails in the same way, which must not flood the log. */
const WARNING_INTERVAL_MS = 10_000

/** Never throws. `summary` is one of a few fixed texts, and `subject` names the entry. */
export type Reporter = (summary: string, cause: unknown, subject?: string) => void

export function createReporter(onError: ((error: Error) => void) | undefined): Reporter {
  const warnedAt = new Map<string, number>()
  const warn = (kind: string, { message }: Error): void => {
    if (performance.now() - (warnedAt.get(kind) ?? -Infinity) < WARNING_INTERVAL_MS) return
    warnedAt.set(kind, performance.now())
    console.warn(message)
  }
  return (summary, cause, subject) => {
    const reason = types.isNativeError(cause) ? cause.message : String(cause)
    const error = new Error(
      `quorate/next: ${summary}${subject === undefined ? '' : ` ${subject}`}: ${reason}`,
      { cause },
    )
    const kind = `${summary} ${cause instanceof QuorateError ? cause.code : ''}`
    if (onError === undefined) return warn(kind, error)
    try {
      onError(error)
    } catch {
      warn(kind, error)
    }
  }
}
