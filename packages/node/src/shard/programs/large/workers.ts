// The two places where large programs can run: a thread, and the node's own timers, which keeps a simulation deterministic.
import process from 'node:process'
import { asError, type Timer, type Timers } from '@quorate/runtime'
import { findHeapFlag } from './heap-flag.ts'
import { JobServer } from './job-server.ts'
import { type FromWorker, type ToWorker, transferablesOf } from './messages.ts'
import { startWorker } from './worker-file.ts'

export interface ProgramWorker {
  /** Each message gets one call of the listener. The caller must not use its rows afterwards. */
  send(message: ToWorker): void
  /** Ends the worker, also in the middle of a job. The listener is not called again. */
  terminate(): void
}

export interface WorkerListener {
  received(message: FromWorker): void
  /** The worker has ended, for example because its heap was full. */
  failed(error: Error): void
}

/** The worker's heap or the container is full. */
export class WorkerMemoryError extends Error {
  /** The flag of Node that has limited the heap, if any. More memory would then not help. */
  readonly heapFlag: string | null

  constructor(heapFlag: string | null) {
    super('the worker has run out of memory')
    this.heapFlag = heapFlag
  }
}

/** Node's default is four times as much, which a small container cannot spare. */
const YOUNG_GENERATION_MIB = 48

export function startThread(heapBytes: number, listener: WorkerListener): ProgramWorker {
  // Without the process's arguments, an application's loaders and `--input-type` do not apply to the worker.
  const worker = startWorker({
    execArgv: [],
    resourceLimits: {
      maxOldGenerationSizeMb: heapBytes / 2 ** 20,
      maxYoungGenerationSizeMb: YOUNG_GENERATION_MIB,
    },
  })
  let isTerminated = false
  worker.on('message', (message: FromWorker) => isTerminated || listener.received(message))
  worker.on('error', (error) => isTerminated || listener.failed(classify(asError(error))))
  worker.unref()
  return {
    send: (message) =>
      worker.postMessage(message, message.type === 'rows' ? transferablesOf(message.packed) : []),
    terminate: () => {
      isTerminated = true
      void worker.terminate()
    },
  }
}

function classify(error: NodeJS.ErrnoException): Error {
  if (error.code !== 'ERR_WORKER_OUT_OF_MEMORY') return error
  return new WorkerMemoryError(findHeapFlag(process.execArgv, process.env['NODE_OPTIONS']))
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
