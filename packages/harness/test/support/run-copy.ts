// Runs `quorate copy` in this process.
import { setMaxListeners } from 'node:events'
import { expect, onTestFinished, vi } from 'vitest'
import { openTerminal, type Terminal } from '../../../cli/test/support/fake-cache.ts'

export interface CopyResult {
  readonly code: number
  readonly err: string
  readonly refusals?: unknown
  readonly warnings?: unknown
  /** The other fields of the JSON output. */
  readonly [field: string]: unknown
}

export const runCopy = (...args: readonly string[]): Promise<CopyResult> => runIn(openTerminal(), args)

async function runIn(terminal: Terminal, args: readonly string[]): Promise<CopyResult> {
  // As in the real process, because each connection listens to the signal.
  setMaxListeners(0, terminal.interruption.signal, terminal.secondInterruption.signal)
  const { code, out, err } = await terminal.type('copy', ...args, '-o', 'json')
  return { ...(JSON.parse(out || '{}') as object), code, err }
}

export interface FollowingCopy {
  /** Resolves once the command has printed the text so many times. */
  says(text: string, times?: number): Promise<void>
  /** Sends the first signal. */
  end(): Promise<CopyResult>
  /** Sends the second signal. */
  abort(): Promise<CopyResult>
}

/** Runs `quorate copy --follow`, and resolves once its first mirror has ended. */
export async function startFollowing(...args: readonly string[]): Promise<FollowingCopy> {
  const terminal = openTerminal()
  const result = runIn(terminal, ['--follow', ...args])
  const signalWith = (controller: AbortController) => () => (controller.abort(), result)
  const copy: FollowingCopy = {
    says: (text, times = 1) =>
      vi.waitFor(
        () => expect(terminal.printed().split(text).length, terminal.printed()).toBeGreaterThan(times),
        { timeout: 20_000 },
      ),
    end: signalWith(terminal.interruption),
    abort: signalWith(terminal.secondInterruption),
  }
  onTestFinished(async () => void (await copy.abort()))
  await copy.says('following the changes')
  return copy
}
