// The process of the client that overloads the cluster. It connects from `LOCAL_ADDRESS`.
import net from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { causes, type Request, type Target } from './causes.ts'

export type ClientCommand =
  | { readonly do: 'open'; readonly cause: string; readonly target: Target }
  /** Adds workers, each of which waits for one request before it sends the next. */
  | { readonly do: 'addWorkers'; readonly count: number }
  /** Ends the workers, and starts requests at this rate, however many are in flight. */
  | { readonly do: 'offer'; readonly perSecond: number }
  | { readonly do: 'count' | 'stop' }

/** The answer to every command. */
export interface ClientCounts {
  readonly atMs: number
  readonly sent: number
  readonly served: number
  readonly failed: number
}

const OFFER_INTERVAL_MS = 5
const OFFER_LAG_MS_MAX = 100
/** A request can fail without any I/O, and a worker that repeated it at once would block the event loop. */
const FAILURE_PAUSE_MS = 10

const counts = { sent: 0, served: 0, failed: 0 }
const sockets = new Set<net.Socket>()
let request: Request = () => Promise.reject(new Error('no cause is open'))
let mode: 'workers' | 'offer' | 'stopped' = 'workers'

// Quorate's client has no option for its local address, and hides its sockets. `ws` opens them with this function.
Object.assign(net, {
  connect: (options: net.TcpNetConnectOpts): net.Socket => {
    const socket = net.createConnection({ ...options, localAddress: process.env['LOCAL_ADDRESS'] })
    sockets.add(socket)
    return socket.once('close', () => sockets.delete(socket))
  },
})

async function send(): Promise<void> {
  counts.sent += 1
  try {
    await request()
    counts.served += 1
  } catch {
    counts.failed += 1
    await sleep(FAILURE_PAUSE_MS)
  }
}

async function work(): Promise<void> {
  for (;;) {
    await send()
    if (mode !== 'workers') return
  }
}

function offer(perSecond: number): void {
  mode = 'offer'
  let dueAtMs = performance.now()
  setInterval(() => {
    if (mode === 'stopped') return
    // A process that has fallen behind would fall further behind with each turn, and never come to its sockets.
    dueAtMs = Math.max(dueAtMs, performance.now() - OFFER_LAG_MS_MAX)
    for (const nowMs = performance.now(); dueAtMs < nowMs; dueAtMs += 1_000 / perSecond) void send()
  }, OFFER_INTERVAL_MS)
}

async function execute(command: ClientCommand): Promise<void> {
  if (command.do === 'open') request = (await causes[command.cause]?.open(command.target, sockets)) ?? request
  if (command.do === 'addWorkers') for (let added = 0; added < command.count; added += 1) void work()
  if (command.do === 'offer') offer(command.perSecond)
  if (command.do === 'stop') mode = 'stopped'
  process.send?.({ ...counts, atMs: performance.now() } satisfies ClientCounts)
}

process.on('message', (command: ClientCommand) => void execute(command))
process.on('disconnect', () => process.exit())
