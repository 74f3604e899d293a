// Models one client's machine, and injects faults by wrapping the client's clock, timers and network. It works the same in the simulator
// and in runs on real processes, where all clients share the harness process.
import type { Clock, Connection, ConnectionHandlers, Network, Runtime, Timer, Timers } from '@quorate/runtime'
import { DelayLine } from './delay-line.ts'
import type { ClockSkew } from './lab.ts'
import type { FaultHandle } from './network.ts'
import { Valve } from './valve.ts'

export type HostRuntime = Pick<Runtime, 'clock' | 'timers' | 'random' | 'network' | 'counterStart'>

/** Directions are relative to the client: `in` means frames from the nodes to the client. */
export type Direction = 'in' | 'out' | 'both'

const NO_SKEW: ClockSkew = { rate: 1, wallOffsetMs: 0 }

export class ClientHost {
  readonly name: string
  /** The runtime for the client. */
  readonly runtime: HostRuntime
  /** Called as soon as the program resumes from a pause, before any frame is delivered or timer fires. */
  resumed: () => void = () => {}
  /** Called with each frame that the client sends, before any fault delays it. */
  sending: ((address: string, frame: Uint8Array) => void) | null = null
  readonly #base: HostRuntime
  readonly #program: Valve
  readonly #in: Valve
  readonly #out: Valve
  readonly #wayIn: DelayLine
  readonly #wayOut: DelayLine
  /** Each open connection, with the valve for the frames that the client sends on it. */
  readonly #connections = new Map<Connection, Valve>()
  #skew = NO_SKEW
  #isAsleep = false
  #isKilled = false
  #pausesEnded = 0
  /**
   * The only kind of clock fault that this host may get. A suspend (`sleep`) and clock skew are never combined: if the wall clock is set
   * back during a suspend, neither clock reveals the suspend, and Quorate makes no guarantee for that case.
   */
  #clockFault: 'sleep' | 'skew' | null = null
  /** The monotonic times of the base runtime and of this host when the clocks were last changed, in ms. */
  #changedAt: number
  #localMsAtChange: number

  constructor(name: string, base: HostRuntime) {
    this.name = name
    this.#base = base
    this.#program = new Valve(base.timers)
    this.#in = new Valve(base.timers)
    this.#out = new Valve(base.timers)
    this.#wayIn = new DelayLine(base.timers)
    this.#wayOut = new DelayLine(base.timers)
    this.#changedAt = base.clock.monotonicMs()
    this.#localMsAtChange = this.#changedAt
    const clock: Clock = { monotonicMs: () => this.#monotonicMs(), wallMs: () => this.#wallMs() }
    const timers: Timers = {
      after: (delayMs, callback) => this.#after(delayMs, callback),
      endOfTurn: (callback) => base.timers.endOfTurn(() => this.#program.pass(callback)),
    }
    const network: Network = {
      dial: (address, handlers) => this.#dial(address, handlers),
      listen: (address, accept) => base.network.listen(address, accept),
    }
    this.runtime = { clock, timers, network, random: base.random, counterStart: base.counterStart }
  }

  get isKilled(): boolean {
    return this.#isKilled
  }

  get isSkewed(): boolean {
    return this.#skew !== NO_SKEW
  }

  /** Returns a function that reports whether the program has run without a pause since this call. */
  watchPauses(): () => boolean {
    const before = this.#pausesEnded
    return () => !this.#program.isShut && this.#pausesEnded === before
  }

  /** Stops the program permanently. */
  kill(): void {
    this.#isKilled = true
    this.#program.shut()
  }

  /** Returns whether this kind of clock fault may be injected. A host only ever gets one of the two kinds. */
  allowsClockFault(fault: 'sleep' | 'skew'): boolean {
    return (this.#clockFault ?? fault) === fault
  }

  /** Resolves as soon as the program is not paused. */
  running(): Promise<void> {
    return new Promise((resolve) => this.#program.pass(resolve))
  }

  /** Pauses the program, like SIGSTOP or a long garbage collection. Its clocks keep running. */
  pause(): FaultHandle {
    const paused = shut(this.#program)
    return {
      evidence: paused.evidence,
      end: () => {
        this.#pausesEnded += 1
        paused.end()
        if (!this.#program.isShut) this.resumed()
      },
    }
  }

  /** Pauses the program and its monotonic clock, like a suspended laptop. Returns null if the host's clocks were ever skewed. */
  sleep(): FaultHandle | null {
    if (!this.allowsClockFault('sleep')) return null
    this.#clockFault = 'sleep'
    this.#setClocks(NO_SKEW, true)
    const paused = this.pause()
    return {
      evidence: () => paused.evidence(),
      end: () => {
        this.#setClocks(NO_SKEW, false)
        return paused.end()
      },
    }
  }

  /**
   * The rate applies to both clocks, because a correct wall clock would mask a slow monotonic clock. Returns null if the host has ever
   * slept.
   */
  skewClocks(skew: ClockSkew): FaultHandle | null {
    if (!this.allowsClockFault('skew') || skew.rate === 0) return null
    this.#clockFault = 'skew'
    this.#setClocks(skew, false)
    return { evidence: () => 'the clocks were skewed', end: () => this.#setClocks(NO_SKEW, false) }
  }

  /** Buffers frames until the fault ends. As with TCP, the connections stay open and deliver everything afterwards. */
  cut(direction: Direction): FaultHandle {
    return shut(...(direction === 'out' ? [] : [this.#in]), ...(direction === 'in' ? [] : [this.#out]))
  }

  /**
   * Buffers the frames that the client sends on its present connections, as a lost packet does. New connections work, so their frames
   * overtake those that wait, which still arrive after the client has closed their connection.
   */
  stall(): FaultHandle {
    return shut(...this.#connections.values())
  }

  /** Lengthens every round trip, by half of the time in each direction. Two such faults must not overlap. */
  delay(roundTripMs: number): FaultHandle {
    const lines = [this.#wayIn, this.#wayOut]
    const before = this.#wayOut.delayed
    for (const line of lines) line.delayMs = roundTripMs / 2
    return {
      evidence: () => (this.#wayOut.delayed > before ? 'frames were delayed' : null),
      end: () => {
        for (const line of lines) line.delayMs = 0
      },
    }
  }

  /**
   * Breaks all connections. The nodes notice immediately, but the client only notices when the fault ends. Returns null if there is no
   * connection.
   */
  disconnect(): FaultHandle | null {
    const { size } = this.#connections
    if (size === 0) return null
    const { end } = shut(this.#in)
    for (const connection of this.#connections.keys()) connection.close()
    return { evidence: () => `${size} connections broke`, end }
  }

  #setClocks(skew: ClockSkew, isAsleep: boolean): void {
    this.#localMsAtChange = this.#monotonicMs()
    this.#changedAt = this.#base.clock.monotonicMs()
    this.#skew = skew
    this.#isAsleep = isAsleep
  }

  #monotonicMs(): number {
    const rate = this.#isAsleep ? 0 : this.#skew.rate
    return this.#localMsAtChange + (this.#base.clock.monotonicMs() - this.#changedAt) * rate
  }

  #wallMs(): number {
    const { clock } = this.#base
    const { rate, wallOffsetMs } = this.#skew
    return clock.wallMs() + wallOffsetMs + (clock.monotonicMs() - this.#changedAt) * (rate - 1)
  }

  #after(delayMs: number, callback: () => void): Timer {
    const dueAt = this.#monotonicMs() + delayMs
    let isCancelled = false
    const arm = (leftMs: number): Timer =>
      this.#base.timers.after(leftMs / this.#skew.rate, () => this.#program.pass(fire))
    const fire = (): void => {
      if (isCancelled) return
      // Re-arm the timer if the host's clock slowed down or stopped in the meantime. Firing up to 1 ms early is fine, because real timers
      // do too.
      const leftMs = dueAt - this.#monotonicMs()
      if (leftMs > 1) timer = arm(leftMs)
      else callback()
    }
    let timer = arm(delayMs)
    return {
      cancel: () => {
        isCancelled = true
        timer.cancel()
      },
      keepAlive: (keepsAlive) => timer.keepAlive?.(keepsAlive),
    }
  }

  #dial(address: string, handlers: ConnectionHandlers): Connection {
    let isClosed = false
    const arrive = (event: () => void): void =>
      this.#wayIn.pass(() => this.#in.pass(() => this.#program.pass(event)))
    const own = new Valve(this.#base.timers)
    const leave = (event: () => void): void => own.pass(() => this.#out.pass(() => this.#wayOut.pass(event)))
    const connection = this.#base.network.dial(address, {
      opened: () => arrive(() => void (isClosed || handlers.opened?.())),
      frame: (bytes) => {
        // Copy the frame if its delivery is delayed, because the transport may reuse the buffer after this function returns.
        const kept =
          this.#wayIn.isClear && this.#in.isClear && this.#program.isClear ? bytes : new Uint8Array(bytes)
        arrive(() => void (isClosed || handlers.frame(kept)))
      },
      closed: (reason) => {
        this.#connections.delete(connection)
        arrive(() => handlers.closed(reason))
      },
    })
    this.#connections.set(connection, own)
    return {
      remote: connection.remote,
      get bufferedBytes() {
        return connection.bufferedBytes
      },
      get isEnding() {
        return connection.isEnding === true
      },
      get isReached() {
        return connection.isReached === true
      },
      send: (frame) => {
        this.sending?.(address, frame)
        leave(() => connection.send(frame))
      },
      close: () => {
        isClosed = true
        leave(() => connection.close())
      },
    }
  }
}

function shut(...valves: Valve[]): { readonly evidence: () => string | null; readonly end: () => void } {
  const delayed = (): number => valves.reduce((sum, valve) => sum + valve.delayed, 0)
  const before = delayed()
  for (const valve of valves) valve.shut()
  return {
    evidence: () => (delayed() > before ? `${delayed() - before} events were delayed` : null),
    end: () => {
      for (const valve of valves) valve.open()
    },
  }
}
