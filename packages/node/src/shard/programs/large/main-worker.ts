// The entry point of the thread that runs large programs.
import { parentPort } from 'node:worker_threads'
import { JobServer } from './job-server.ts'
import type { FromWorker, ToWorker } from './messages.ts'

const server = new JobServer()

parentPort?.on('message', (message: ToWorker) => {
  const answer = server.handle(message)
  parentPort?.postMessage(answer, transferablesOf(answer))
})

/** Moves a large buffer instead of copying it. A small one may be part of a pool. */
function transferablesOf(message: FromWorker): ArrayBuffer[] {
  const bytes =
    message.type === 'changed' ? message.payload : message.type === 'unchanged' ? message.result.reply : null
  return bytes !== null && bytes.length > 2 ** 20 ? [bytes.buffer as ArrayBuffer] : []
}
