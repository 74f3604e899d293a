// The probe, which `node --import probe.js?listen=HOST:PORT` loads into a server before its own code. It answers over HTTP what only
// the server's process knows of its event loop, its memory, its sockets and its garbage collector. The server's code knows nothing of it.
import { subscribe } from 'node:diagnostics_channel'
import { createServer } from 'node:http'
import type { Profiler } from 'node:inspector'
import type { Socket } from 'node:net'
import { PerformanceObserver, performance } from 'node:perf_hooks'
import process from 'node:process'
import { beginProfile, endProfile } from '../profile/recorder.ts'

/** Sums since the start of the process. Only `gcMaxMs` is since the last sample, and `residentBytes` is of this moment. */
export interface ProbeSample {
  readonly atMs: number
  readonly cpuMs: number
  readonly loopActiveMs: number
  readonly gcMs: number
  readonly gcMaxMs: number
  readonly residentBytes: number
  /** Both directions of the connections that this server accepted. The sum over all servers therefore has each byte once. */
  readonly networkBytes: number
}

/** The answer to each question. A question is the path of a request. */
export interface ProbeAnswers {
  readonly sample: ProbeSample
  readonly beginProfile: null
  readonly endProfile: Profiler.Profile
}

const { hostname, port } = new URL(`http://${new URL(import.meta.url).searchParams.get('listen')}`)
const accepted = new Set<Socket>()
let closedBytes = 0
let gcMs = 0
let gcMaxMs = 0

new PerformanceObserver((list) => {
  for (const { duration } of list.getEntries()) {
    gcMs += duration
    gcMaxMs = Math.max(gcMaxMs, duration)
  }
}).observe({ entryTypes: ['gc'] })

const bytesOf = ({ bytesRead, bytesWritten }: Socket): number => bytesRead + bytesWritten

subscribe('net.server.socket', (message) => {
  const { socket } = message as { readonly socket: Socket }
  if (socket.localPort === Number(port)) return
  accepted.add(socket)
  socket.once('close', () => {
    accepted.delete(socket)
    closedBytes += bytesOf(socket)
  })
})

function sample(): ProbeSample {
  const { user, system } = process.cpuUsage()
  const { active } = performance.eventLoopUtilization()
  const residentBytes = process.memoryUsage.rss()
  const answer = { atMs: performance.now(), cpuMs: (user + system) / 1_000, loopActiveMs: active }
  const longestMs = gcMaxMs
  gcMaxMs = 0
  const networkBytes = [...accepted].reduce((sum, socket) => sum + bytesOf(socket), closedBytes)
  return { ...answer, gcMs, gcMaxMs: longestMs, residentBytes, networkBytes }
}

async function answerTo(url: string | undefined): Promise<unknown> {
  if (url === '/beginProfile') return beginProfile()
  return url === '/endProfile' ? endProfile() : sample()
}

createServer((request, response) => {
  // A connection that stayed open would have timers in the server under measurement.
  response.setHeader('connection', 'close')
  answerTo(request.url).then(
    (answer) => response.end(JSON.stringify(answer ?? null)),
    (error: unknown) => {
      process.stderr.write(`the probe failed: ${String(error)}\n`)
      response.destroy()
    },
  )
})
  .listen(Number(port), hostname)
  // The probe must not keep a server alive that has ended.
  .unref()
