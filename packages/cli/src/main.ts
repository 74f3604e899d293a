// The process: the real terminal, the real client, and the exit code.
import { once, setMaxListeners } from 'node:events'
import process from 'node:process'
import { createInterface } from 'node:readline/promises'
import { addAbortSignal } from 'node:stream'
import { isatty } from 'node:tty'
import { connect } from '@quorate/client'
import { anyCodec } from './any-codec.ts'
import type { CliContext } from './context.ts'
import { type ExitCode, exitCodes } from './exit-code.ts'
import { runSupervisor } from './lock/supervisor.ts'
import { SUPERVISOR_ARGUMENT, WATCHDOG_ARGUMENT } from './lock/messages.ts'
import { runWatchdog } from './lock/watchdog.ts'
import type { Launch } from './process-tuning.ts'
import { run } from './run.ts'

/** Runs the command line and ends the process with its exit code. */
export async function main(args: readonly string[], launch: Launch = { threadsBefore: null }): Promise<void> {
  const interruption = new AbortController()
  // Every operation listens to this signal, and there may be thousands at once: no warning of a leak.
  setMaxListeners(0, interruption.signal)
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interruption.abort())
  let outFailure: NodeJS.ErrnoException | null = null
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    outFailure ??= error
  })
  // A node goes on if its log cannot be written (the disk is full, or the reader is gone).
  process.stderr.on('error', () => undefined)
  const code = await start(args, {
    launch,
    out: (text) => process.stdout.write(text),
    outBytes: (bytes) => process.stdout.write(bytes),
    drainOutput: async () => {
      // The wait fails if the pipe breaks, which the return value then tells.
      if (outFailure === null && process.stdout.writableNeedDrain)
        await once(process.stdout, 'drain').catch(() => undefined)
      return outFailure === null
    },
    err: (text) => process.stderr.write(text),
    prompt: (message) => prompt(message, interruption.signal),
    input: (bytesMax) => readInput(bytesMax, interruption.signal),
    inputChunks: () => addAbortSignal(interruption.signal, process.stdin),
    signal: interruption.signal,
    screen: {
      inIsTerminal: isatty(0),
      outIsTerminal: isatty(1),
      errIsTerminal: isatty(2),
      // The size of a terminal may change, or be unknown.
      get columns() {
        return process.stdout.columns > 0 ? process.stdout.columns : 80
      },
      get rows() {
        return process.stdout.rows > 0 ? process.stdout.rows : 24
      },
    },
    // Each call brings its own signal. Connecting has only a deadline, after which it gives up by itself.
    connect: (endpoints, options) => connect(endpoints, { codec: anyCodec, ...options }),
  })
  process.exitCode = code
  // Output leaves first. Sockets that are still open then are needed by nobody.
  if (process.stdout.writableLength > 0) await new Promise((resolve) => process.stdout.write('', resolve))
  // The stream reports its error in a later turn.
  await new Promise((resolve) => setImmediate(resolve))
  const end = exitCodeAfterOutput(code, outFailure)
  if (end !== code) process.stderr.write(`error: cannot write to standard output: ${String(outFailure)}\n`)
  process.stderr.write('', () => process.exit(end))
}

function start(args: readonly string[], context: CliContext): Promise<ExitCode> {
  if (args[0] === SUPERVISOR_ARGUMENT) return runSupervisor(context)
  if (args[0] === WATCHDOG_ARGUMENT) return runWatchdog(args[1] ?? '')
  return run(args, context)
}

/** Reads one line from standard input. Without `terminal`, Ctrl-C stays a signal, which ends the command as ever. */
async function prompt(message: string, signal: AbortSignal): Promise<string | null> {
  const lines = createInterface({ input: process.stdin, output: process.stderr, terminal: false })
  const ended = once(lines, 'close').then(() => null)
  try {
    return await Promise.race([lines.question(message, { signal }), ended])
  } catch (error) {
    if (signal.aborted) return null
    throw error
  } finally {
    lines.close()
  }
}

async function readInput(bytesMax: number, signal: AbortSignal): Promise<Uint8Array> {
  const chunks: Buffer[] = []
  let bytes = 0
  for await (const chunk of addAbortSignal(signal, process.stdin) as AsyncIterable<Buffer>) {
    chunks.push(chunk)
    bytes += chunk.length
    if (bytes > bytesMax) break
  }
  return Buffer.concat(chunks)
}

/**
 * Decides the exit code if output failed. After `quorate status | head` the reader has seen enough, and nothing is wrong. A full
 * disk has lost the answer: the operation may have happened, so its outcome counts as unknown.
 */
function exitCodeAfterOutput(code: ExitCode, failure: NodeJS.ErrnoException | null): ExitCode {
  const isLost = failure !== null && failure.code !== 'EPIPE'
  return isLost && code === exitCodes.done ? exitCodes.unknown : code
}
