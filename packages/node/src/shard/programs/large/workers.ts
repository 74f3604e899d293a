// The two places where large programs can run: a thread, and the node's own timers, which keeps a simulation deterministic.
import { asError, type Timer, type Timers } from '@quorate/runtime'
import { JobServer } from './job-server.ts'
import type { FromWorker, ToWorker } from './messages.ts'
import { startWorker } from './worker-file.ts'

export interface ProgramWorker {
  /** Each message gets one call of the listener. */
  send(message: ToWorker): void
  /** Ends the worker, also in the middle of a job. The listener is not called again. */
  terminate(): void
}

export interface WorkerListener {
  received(message: FromWorker): void
  /** The worker has ended, for example because its heap was full. */
  failed(error: Error): void
}

export function startThread(heapBytes: number, listener: WorkerListener): ProgramWorker {
  // Without the process's arguments, an application's loaders and `--input-type` do not apply to the worker.
  const worker = startWorker({
    execArgv: [],
    resourceLimits: { maxOldGenerationSizeMb: heapBytes / 2 ** 20 },
  })
  let isTerminated = false
  worker.on('message', (message: FromWorker) => isTerminated || listener.received(message))
  worker.on('error', (error) => isTerminated || listener.failed(asError(error)))
  worker.unref()
  return {
    send: (message) => worker.postMessage(message, []),
    terminate: () => {
      isTerminated = true
      void worker.terminate()
    },
  }
}

const INLINE_DELAY_MS = 1

export function startInline(timers: Timers, listener: WorkerListener): ProgramWorker {
  const server = new JobServer()
  let timer: Timer | null = null
  return {
    send: (message) => {
      timer = timers.after(INLINE_DELAY_MS, () => listener.received(server.handle(message)))
    },
    terminate: () => timer?.cancel(),
  }
}
