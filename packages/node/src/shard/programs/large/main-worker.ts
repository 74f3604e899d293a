// The entry point of the thread that runs large programs.
import { getHeapStatistics } from 'node:v8'
import { parentPort } from 'node:worker_threads'
import { JobServer } from './job-server.ts'
import { type FromWorker, type ToWorker, transferablesOf } from './messages.ts'

const server = new JobServer()

parentPort?.on('message', (message: ToWorker) => {
  const answer = server.handle(message)
  if (answer.type !== 'changed' && answer.type !== 'unchanged') return parentPort?.postMessage(answer, [])
  const outcome: FromWorker = { ...answer, heapBytes: getHeapStatistics().total_heap_size }
  parentPort?.postMessage(
    outcome,
    transferablesOf(answer.type === 'changed' ? answer.payload : answer.result.reply),
  )
})
