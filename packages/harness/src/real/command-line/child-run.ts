import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, rmSync } from 'node:fs'
import { flagsOf } from '../store/flags.ts'
import type { TrialResult } from '../trial/result.ts'
import { readResult } from '../trial/write-result.ts'

/** A run that exceeds its planned duration by this much is considered hung, and fails. */
const OVERTIME_MS = 300_000

/** Flags of `quorate-harness run`. */
export interface RunFlags {
  readonly workload: string
  readonly nemesis: string
  /** The duration in seconds. */
  readonly time: number
  readonly system?: string
  readonly seed?: number
}

/**
 * Runs `quorate-harness run` in a child process, with `directory` emptied first and used for the output. Resolves with the result, or null
 * if the run did not finish.
 */
export async function childRun(directory: string, flags: RunFlags): Promise<TrialResult | null> {
  rmSync(directory, { recursive: true, force: true })
  mkdirSync(directory, { recursive: true })
  const command = [process.argv[1] ?? '', 'run', ...flagsOf({ ...flags, out: directory })]
  // The timeout sends SIGTERM, which makes the child clean up after itself.
  const timeout = flags.time * 1_000 + OVERTIME_MS
  await once(spawn(process.execPath, command, { stdio: ['ignore', 2, 2], timeout }), 'close')
  return readResult(directory)
}
