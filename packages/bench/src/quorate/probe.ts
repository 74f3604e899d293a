// A measurement probe that `node --import probe.ts?listen=HOST:PORT` preloads into a server. It serves in-process statistics over HTTP:
// event loop, memory, sockets and garbage collection. The server's own code is unaware of the probe.
import { subscribe } from 'node:diagnostics_channel'
import { createServer } from 'node:http'
import type { Profiler } from 'node:inspector'
import type { Socket } from 'node:net'
import { PerformanceObserver, performance } from 'node:perf_hooks'
import process from 'node:process'
import { beginCount, enableCounting, endCount, type FunctionCount } from '../profile/counter.ts'
import { beginProfile, endProfile } from '../profile/recorder.ts'
import { installSlowClock } from '../profile/slow-clock.ts'

/**
 * Totals since the process started, except that `gcMaxMs` covers the time since the last sample and `residentBytes` is the current value.
 */
export interface ProbeSample {
  readonly atMs: number
  readonly cpuMs: number
  readonly loopActiveMs: number
  readonly gcMs: number
  readonly gcMaxMs: number
  /** Includes about 15 MiB for Node's type stripper, which the probe makes it load. */
  readonly residentBytes: number
  /** Bytes sent and received on the connections that this server accepted, so that a sum over all servers includes each byte once. */
  readonly networkBytes: number
}

/** The response type of each HTTP route, keyed by its path. */
export interface ProbeAnswers {
  readonly sample: ProbeSample
  readonly beginProfile: null
  readonly endProfile: Profiler.Profile
  /** The remaining routes need the parameter `count` in the probe's URL. */
  readonly slowClock: null
  readonly beginCount: null
  readonly endCount: readonly FunctionCount[]
}

const { searchParams } = new URL(import.meta.url)
const countsCalls = searchParams.has('count')
const slowClock = countsCalls ? installSlowClock() : null
if (countsCalls) await enableCounting()

const { hostname, port } = new URL(`http://${searchParams.get('listen')}`)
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
  if (url === '/slowClock') return slowClock?.()
  if (url === '/beginCount') return beginCount()
  if (url === '/endCount') return endCount()
  if (url === '/beginProfile') return beginProfile()
  return url === '/endProfile' ? endProfile() : sample()
}

createServer((request, response) => {
  // A keep-alive connection would leave timers running in the server being measured.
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
  // The probe must not prevent the process from exiting after the server stops.
  .unref()
