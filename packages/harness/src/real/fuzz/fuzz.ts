// Fuzzes one target in a series of child processes, so that a hang or crash only affects one input, which is reported by its number.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempDisposableSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import type { Readable } from 'node:stream'
import { text } from 'node:stream/consumers'
import { fileURLToPath } from 'node:url'
import { MIB } from './caps.ts'
import { type FuzzJob, type Report, REPORTS_FD } from './messages.ts'

const CHILD = fileURLToPath(new URL('../../main-fuzz.ts', import.meta.url))
/** Fuzzing a target stops after this many findings, because further findings usually have the same causes. */
const FINDINGS_MAX = 10

export interface Finding {
  readonly input: number
  readonly reason: string
  readonly preview: string
}

export interface FuzzResult {
  inputs: number
  refused: number
  /** The peak resource usage among the inputs that passed. */
  cpuMs: number
  blockedMs: number
  memoryBytes: number
  readonly findings: Finding[]
}

/** Rejects if the target cannot be opened. */
export async function fuzz(job: FuzzJob): Promise<FuzzResult> {
  const result: FuzzResult = { inputs: 0, refused: 0, cpuMs: 0, blockedMs: 0, memoryBytes: 0, findings: [] }
  do {
    using directory = mkdtempDisposableSync(path.join(job.directory, 'process-'))
    await runChild({ ...job, first: job.first + result.inputs }, directory.path, result)
  } while (
    job.first + result.inputs <= job.last &&
    Date.now() < job.endsAt &&
    result.findings.length < FINDINGS_MAX
  )
  return result
}

async function runChild(job: FuzzJob, directory: string, result: FuzzResult): Promise<void> {
  // A fixed heap size makes garbage collection behave the same on every machine, so that findings are reproducible.
  const heap = `--max-old-space-size=${job.caps.memoryBytes / MIB}`
  const child = spawn(process.execPath, [heap, CHILD, JSON.stringify(job), directory], {
    stdio: ['ignore', 'ignore', 'pipe', 'pipe'],
  })
  const ended = Promise.all([text(child.stderr as Readable), once(child, 'close')])
  let input: number | null = null
  let preview = ''
  let reason: string | null = null
  for await (const line of createInterface({ input: child.stdio[REPORTS_FD] as Readable })) {
    const message = JSON.parse(line) as Report
    if (message.type === 'began') {
      input = message.input
      preview = 'not generated'
      result.inputs += 1
    } else if (message.type === 'generated') preview = message.preview
    else if (message.type === 'failed') reason ??= message.reason
    else {
      if (message.outcome === 'refused') result.refused += 1
      for (const figure of ['cpuMs', 'blockedMs', 'memoryBytes'] as const)
        result[figure] = Math.max(result[figure], message.usage[figure])
    }
  }
  const [errors] = await ended
  if (child.exitCode !== 0)
    reason ??= `crashed the process (${child.signalCode ?? child.exitCode}): ${causeIn(errors)}`
  if (input === null) throw new Error(`the target ${job.target} did not start: ${reason}`)
  if (reason !== null) result.findings.push({ input, reason, preview })
}

/** Extracts the line with V8's reason for aborting, which V8 prints between heap statistics and a native stack trace. */
const causeIn = (errors: string): string => /^FATAL ERROR.*/m.exec(errors)?.[0] ?? errors.trim().slice(-2_000)
