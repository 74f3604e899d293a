// Runs `quorate copy` in this process.
import { setMaxListeners } from 'node:events'
import { openTerminal } from '../../../cli/test/support/fake-cache.ts'

export interface CopyResult {
  readonly code: number
  readonly err: string
  readonly refusals?: unknown
  readonly warnings?: unknown
  /** The other fields of the JSON output. */
  readonly [field: string]: unknown
}

export async function runCopy(...args: readonly string[]): Promise<CopyResult> {
  const terminal = openTerminal()
  // As in the real process, because each connection listens to the signal.
  setMaxListeners(0, terminal.interruption.signal)
  const { code, out, err } = await terminal.type('copy', ...args, '-o', 'json')
  return { ...(JSON.parse(out || '{}') as object), code, err }
}
