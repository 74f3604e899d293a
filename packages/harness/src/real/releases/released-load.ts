// Runs the clients of any build of this repository against a cluster, in a child process.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { createInterface } from 'node:readline'
import { pathToFileURL } from 'node:url'
import type { Operation } from '../../shared/history/history.ts'
import type { LoadOptions } from './load-run.ts'
import type { ReleasedBuild } from './released-build.ts'
import { killAtExit } from '../../shared/os/restartable-process.ts'

/** The precision with which the clocks of two processes can be compared. Each operation is widened by this much at both ends. */
const CLOCK_UNCERTAINTY_MS = 0.1

/** How often the process prints the operations that have ended. */
const PRINT_MS = 50

/** The child's source code. It runs the clients until stdin closes, and prints its clock offset followed by one operation per line. */
const PROGRAM = `
import { once } from 'node:events'
const [module, options] = process.argv.slice(1)
const { LoadRun } = await import(module)
const load = new LoadRun(JSON.parse(options))
await load.start()
console.log(clockAhead())
let printed = 0
const print = () => {
  while (printed < load.history.length) console.log(JSON.stringify(load.history[printed++]))
}
const timer = setInterval(print, ${PRINT_MS})
await once(process.stdin.resume(), 'end')
await load.stop()
clearInterval(timer)
print()
${clockAhead.toString()}
`

export interface ReleasedLoad {
  /** Returns the number of operations that have ended. */
  completed(): number
  /** Waits for the operations in flight. Rejects if the process has failed. */
  stop(): Promise<void>
}

/**
 * Resolves once the clients are running. `record` receives each operation soon after it ends, with times converted to this process's clock.
 */
export async function startReleasedLoad(
  { loadRun, name }: ReleasedBuild,
  options: Omit<LoadOptions, 'name'>,
  record: (operation: Operation) => void,
): Promise<ReleasedLoad> {
  const named = JSON.stringify({ ...options, name: `${name}-` })
  const args = ['--input-type=module', '-e', PROGRAM, pathToFileURL(loadRun).href, named]
  const child = spawn(process.execPath, args, { stdio: ['pipe', 'pipe', 'inherit'] })
  killAtExit(child)
  const closed = once(child, 'close')
  const lines = createInterface({ input: child.stdout })[Symbol.asyncIterator]()
  const first = await lines.next()
  if (first.done === true) throw new Error(`the clients of ${name} failed to start`)
  const offsetMs = Number(first.value) - clockAhead()
  let completed = 0
  const read = async (): Promise<void> => {
    for await (const line of lines) {
      completed += 1
      record(shiftTimes(offsetMs, JSON.parse(line) as Operation))
    }
  }
  const reading = read()
  return {
    completed: () => completed,
    stop: async () => {
      child.stdin.end()
      await reading
      const [code] = await closed
      if (code !== 0) throw new Error(`the clients of ${name} exited with ${code}`)
    },
  }
}

function shiftTimes(offsetMs: number, operation: Operation): Operation {
  const { callMs, returnMs } = operation
  return {
    ...operation,
    callMs: callMs + offsetMs - CLOCK_UNCERTAINTY_MS,
    returnMs: returnMs === null ? null : returnMs + offsetMs + CLOCK_UNCERTAINTY_MS,
  }
}

/** Returns the offset in ms of the machine-wide monotonic clock from this process's `performance.now()`. */
function clockAhead(): number {
  let best = { width: Number.POSITIVE_INFINITY, ahead: 0 }
  for (let sample = 0; sample < 100; sample += 1) {
    const before = performance.now()
    const machine = Number(process.hrtime.bigint()) / 1e6
    const width = performance.now() - before
    if (width < best.width) best = { width, ahead: machine - before - width / 2 }
  }
  return best.ahead
}
