// The second thread of the fuzzer's child process. It kills that process as soon as an input exceeds a cap.
import { parentPort, workerData } from 'node:worker_threads'
import { exceededCap } from './real/fuzz/caps.ts'
import { report } from './real/fuzz/messages.ts'
import {
  type InputStart,
  sample,
  SAMPLE_MS,
  usageBetween,
  type WatchdogData,
} from './real/fuzz/resource-meter.ts'

const { peak } = workerData as WatchdogData
let timer: NodeJS.Timeout | undefined

function check({ start, caps }: InputStart): void {
  const now = sample()
  peak[0] = Math.max(peak[0] ?? 0, now.residentBytes)
  const reason = exceededCap(usageBetween(start, now), caps)
  if (reason === null) return
  report({ type: 'failed', reason })
  process.kill(process.pid, 'SIGKILL')
}

// The main thread sends a sample and the caps when an input starts, and null when it ends.
parentPort?.on('message', (input: InputStart | null) => {
  clearInterval(timer)
  if (input !== null) timer = setInterval(check, SAMPLE_MS, input)
})
parentPort?.postMessage('ready', [])
