// The fallback network for when namespaces are unavailable. A loopback proxy fronts each port that machines use to reach each other, so
// faults act on streams instead of packets.
import { once } from 'node:events'
import { connect, createServer, type Server, type Socket } from 'node:net'
import type { Machine } from '../../../shared/lab/machine.ts'
import {
  CLIENTS,
  type FaultHandle,
  type Impairment,
  isSlow,
  type Link,
  type Network,
} from '../../../shared/lab/network.ts'
import { SlowLinks } from './slow-links.ts'
import { ownerOf } from './connection-owner.ts'
import { type PipeChunk, Pipe } from './proxy-pipe.ts'

const LOOPBACK = '127.0.0.1'

interface Fault {
  readonly links: readonly Link[]
  readonly impairment: Impairment
  heldBytes: number
  resets: number
}

export class ProxiesNetwork implements Network {
  readonly kind = 'proxies'
  readonly hasClients = false
  readonly #servers: Server[] = []
  readonly #pipes = new Set<Pipe>()
  readonly #faults = new Set<Fault>()
  readonly #links = new SlowLinks<PipeChunk>({
    isLossy: false,
    arrive: ({ pipe, chunk }) => pipe.arrive(chunk),
  })
  /** The look-ups of the connections whose origin is not known yet. */
  readonly #lookups = new Set<Promise<void>>()
  readonly #ownerOf: typeof ownerOf
  #machines: readonly Machine[] = []

  constructor(findOwner: typeof ownerOf = ownerOf) {
    this.#ownerOf = findOwner
  }

  /** Listens on `port`, and forwards each connection to the machine's port. */
  async open(port: number, machine: string, machinePort: number): Promise<void> {
    // Nagle's algorithm would hold small frames for up to 40 ms, until the delayed acknowledgement arrives.
    const server = createServer({ pauseOnConnect: true, noDelay: true }, (socket) => {
      // Ignore socket errors, because the connecting process may already have exited.
      socket.on('error', () => {})
      void this.#join(socket, port, machine, machinePort)
    })
    server.listen(port, LOOPBACK)
    await once(server, 'listening')
    this.#servers.push(server)
  }

  /** Sets the machines, which are needed to identify the origin of each connection. */
  attach(machines: readonly Machine[]): void {
    this.#machines = machines
  }

  unsupportedReason({ loss }: Impairment): string | null {
    return loss === undefined ? null : 'packet loss needs root on Linux: TCP proxies cannot drop packets'
  }

  async impair(links: readonly Link[], impairment: Impairment): Promise<FaultHandle> {
    const fault: Fault = { links, impairment, heldBytes: 0, resets: 0 }
    const delays = isSlow(impairment) ? this.#links.add(links, impairment) : null
    this.#faults.add(fault)
    // A connection would escape the fault as long as its origin is not known.
    await Promise.all(this.#lookups)
    if (impairment.cut === 'reject')
      for (const pipe of this.#pipes) if (isAmong(pipe.link, links)) this.#reset(pipe, fault)
    return {
      evidence: async () => {
        const evidence = [
          ...(fault.heldBytes > 0 ? [`${fault.heldBytes} bytes held back`] : []),
          ...(fault.resets > 0 ? [`${fault.resets} connections reset`] : []),
          ...(delays !== null && delays.longestMs() > (impairment.delayMs ?? 0)
            ? [`messages took up to ${delays.longestMs().toFixed(0)} ms`]
            : []),
        ]
        return evidence.length === 0 ? null : evidence.join(', ')
      },
      end: async () => {
        this.#faults.delete(fault)
        delays?.end()
        for (const pipe of this.#pipes) if (!this.#isCut(pipe.link)) pipe.release()
      },
    }
  }

  async dispose(): Promise<void> {
    for (const pipe of this.#pipes) pipe.reset()
    for (const server of this.#servers) server.close()
  }

  async #join(incoming: Socket, port: number, to: string, machinePort: number): Promise<void> {
    const there: { from: string; to: string } = { from: CLIENTS, to }
    const back = { from: to, to: there.from }
    const lookup: Promise<void> = this.#originOf(incoming.remotePort ?? 0, port)
      .then((from) => void (there.from = back.to = from))
      .finally(() => this.#lookups.delete(lookup))
    this.#lookups.add(lookup)
    // Only a fault needs the origin. The look-up takes longer with each socket on this system, and must not delay a start or a recovery.
    if (this.#faults.size > 0) await lookup
    // The peer gave up while its origin was being looked up.
    if (incoming.destroyed) return
    const upstream = connect({ host: LOOPBACK, port: machinePort, noDelay: true })
    const pipes = [this.#pipe(there, incoming, upstream), this.#pipe(back, upstream, incoming)]
    for (const pipe of pipes) this.#pipes.add(pipe)
    for (const socket of [incoming, upstream])
      socket.once('close', () => {
        if (incoming.destroyed && upstream.destroyed) for (const pipe of pipes) this.#pipes.delete(pipe)
      })
    for (const fault of this.#faults)
      for (const pipe of pipes)
        if (fault.impairment.cut === 'reject' && isAmong(pipe.link, fault.links)) this.#reset(pipe, fault)
    incoming.resume()
  }

  #pipe(link: Link, source: Socket, target: Socket): Pipe {
    const isHeld = (chunk: Buffer | null): boolean => this.#isHeld(pipe, chunk)
    const pipe: Pipe = new Pipe({ link, source, target, links: this.#links, isHeld })
    return pipe
  }

  /** Applies the link's faults to a chunk, and returns whether the chunk must be buffered. */
  #isHeld(pipe: Pipe, chunk: Buffer | null): boolean {
    const own = [...this.#faults].filter(({ links }) => isAmong(pipe.link, links))
    for (const fault of own) {
      if (fault.impairment.cut === 'drop') fault.heldBytes += chunk?.length ?? 0
      if (chunk !== null && Math.random() < (fault.impairment.resets ?? 0)) this.#reset(pipe, fault)
    }
    return own.some(({ impairment }) => impairment.cut === 'drop')
  }

  #isCut(link: Link): boolean {
    return [...this.#faults].some(
      ({ links, impairment }) => impairment.cut === 'drop' && isAmong(link, links),
    )
  }

  #reset(pipe: Pipe, fault: Fault): void {
    fault.resets += 1
    pipe.reset()
  }

  /** Resolves with the machine that opened the connection. Any other process is treated as a client, whose links are never impaired. */
  async #originOf(remotePort: number, port: number): Promise<string> {
    const processes = this.#machines.flatMap(({ pid }) => (pid === null ? [] : [pid]))
    const owner = await this.#ownerOf(remotePort, port, processes)
    return this.#machines.find(({ pid }) => pid !== null && pid === owner)?.name ?? CLIENTS
  }
}

const isAmong = ({ from, to }: Link, links: readonly Link[]): boolean =>
  links.some((link) => link.from === from && link.to === to)
