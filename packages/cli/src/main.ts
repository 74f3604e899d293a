// The process entry point, which wires up the real terminal and client and sets the exit code.
import { once, setMaxListeners } from 'node:events'
import process from 'node:process'
import { createInterface } from 'node:readline/promises'
import { addAbortSignal } from 'node:stream'
import { isatty } from 'node:tty'
import { commandLineCodec } from '@quorate/inspection'
import { connectFromHere } from './connection/container-client.ts'
import type { CliContext, Launch } from './context.ts'
import { type ExitCode, exitCodes } from './exit-code.ts'
import { runSupervisor } from './lock/supervisor.ts'
import { SUPERVISOR_ARGUMENT, WATCHDOG_ARGUMENT } from './lock/messages.ts'
import { runWatchdog } from './lock/watchdog.ts'
import { run } from './run.ts'

/** Runs the CLI and exits the process with the command's exit code. */
export async function main(args: readonly string[], launch: Launch = {}): Promise<void> {
  const interruption = new AbortController()
  // Disable the listener leak warning, because thousands of concurrent operations may listen to this signal.
  setMaxListeners(0, interruption.signal)
  for (const signal of ['SIGINT', 'SIGTERM'] as const) process.once(signal, () => interruption.abort())
  let outFailure: NodeJS.ErrnoException | null = null
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    outFailure ??= error
  })
  // A node keeps running if its log cannot be written, for example because the disk is full or the reader has exited.
  process.stderr.on('error', () => undefined)
  const code = await start(args, {
    launch,
    out: (text) => process.stdout.write(text),
    outBytes: (bytes) => process.stdout.write(bytes),
    drainOutput: async () => {
      // Waiting for `drain` rejects if the pipe breaks, which the return value then reports.
      if (outFailure === null && process.stdout.writableNeedDrain)
        await once(process.stdout, 'drain').catch(() => undefined)
      return outFailure === null
    },
    err: (text) => process.stderr.write(text),
    prompt: (message) => prompt(message, interruption.signal),
    input: (bytesMax) => readInput(bytesMax, interruption.signal),
    inputChunks: () => addAbortSignal(interruption.signal, process.stdin),
    signal: interruption.signal,
    secondSignal: async () => (await import('./terminal/second-signal.ts')).secondSignal(interruption),
    screen: {
      inIsTerminal: isatty(0),
      outIsTerminal: isatty(1),
      errIsTerminal: isatty(2),
      // These are getters because a terminal can be resized. Its size may also be unknown.
      get columns() {
        return process.stdout.columns > 0 ? process.stdout.columns : 80
      },
      get rows() {
        return process.stdout.rows > 0 ? process.stdout.rows : 24
      },
    },
    // No abort signal is added at this level: each operation passes its own, and connecting is bounded only by its timeout.
    connect: (endpoints, options) =>
      connectFromHere(process.env, endpoints, { codec: commandLineCodec, ...options }),
  })
  process.exitCode = code
  // Flush standard output before exiting. Sockets that are still open after that are no longer needed.
  if (process.stdout.writableLength > 0) await new Promise((resolve) => process.stdout.write('', resolve))
  // Wait one event loop turn, because the stream reports write errors asynchronously.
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

/** Reads one line from standard input. With `terminal: false`, Ctrl-C still raises SIGINT and aborts the command as usual. */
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
 * Adjusts the exit code if writing the output failed. A closed pipe, as in `quorate status | head`, is not an error. Other failures, such
 * as a full disk, lose the result of an operation that may have happened, so the outcome is reported as unknown.
 */
function exitCodeAfterOutput(code: ExitCode, failure: NodeJS.ErrnoException | null): ExitCode {
  const isLost = failure !== null && failure.code !== 'EPIPE'
  return isLost && code === exitCodes.done ? exitCodes.unknown : code
}
