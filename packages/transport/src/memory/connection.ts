// Simulates both ends of an in-memory connection, from dialling to closing.
import type { Connection, ConnectionHandlers, Timer, Timers } from '@quorate/runtime'
import type { ConnectionInfo, Faults, Incarnation, Link, LinkPredicate } from './faults.ts'
import { type Pipe, createPipe } from './pipe.ts'

export type Acceptor = (connection: Connection) => ConnectionHandlers

export interface Bound {
  readonly owner: Incarnation
  readonly accept: Acceptor
}

export interface Dial {
  readonly faults: Faults
  readonly timers: Timers
  readonly dialTimeoutMs: number
  readonly scribble: boolean
  readonly address: string
  readonly dialler: Incarnation
  readonly token: string | undefined
  readonly handlers: ConnectionHandlers
  /** Returns the listener that is currently bound to `address`, if any. */
  readonly find: () => Bound | undefined
}

/** One side of a connection. */
interface End {
  readonly owner: Incarnation
  handlers: ConnectionHandlers | null
  pipe: Pipe | null
  /** True once this side has called `close` or the connection is breaking. No more frames are sent or delivered. */
  closing: boolean
  ended: boolean
}

export class MemoryConnection implements Link {
  readonly #dial: Dial
  readonly #near: End
  #far: End | null = null
  /** Frames that were sent before the connection opened. */
  #early: Uint8Array[] = []
  /** The first frame that the dialling side sent. */
  #opening: Uint8Array | null = null
  #timeout: Timer | null = null
  #hanging = false

  constructor(dial: Dial) {
    this.#dial = dial
    this.#near = { owner: dial.dialler, handlers: dial.handlers, pipe: null, closing: false, ended: false }
    // A dial from a crashed process never completes.
    if (!dial.dialler.alive) return
    dial.faults.add(this)
    dial.timers.after(dial.faults.latencyMs, () => this.#connect())
    this.#timeout = dial.timers.after(dial.dialTimeoutMs, () => {
      if (this.#far === null) this.#break(`ETIMEDOUT: ${dial.address} did not answer`)
    })
  }

  /** Returns the connection for the dialling side. */
  diallingSide(): Connection {
    const near = this.#near
    const bufferedBytes = (): number =>
      near.pipe?.heldBytes ?? this.#early.reduce((bytes, frame) => bytes + frame.byteLength, 0)
    return {
      remote: this.#dial.address,
      get bufferedBytes() {
        return bufferedBytes()
      },
      send: (frame) => {
        this.#opening ??= frame.slice()
        if (near.pipe !== null) this.#send(near, frame)
        else if (!near.closing && near.owner.alive) this.#early.push(frame)
      },
      close: () => this.#close(near, this.#far),
    }
  }

  resume(): void {
    // Defer to the end of the turn, so that no handler runs inside the call that healed the partition.
    this.#dial.timers.endOfTurn(() => {
      if (this.#hanging) this.#connect()
      this.#near.pipe?.resume()
      this.#far?.pipe?.resume()
    })
  }

  crashed(incarnation: Incarnation, loses: boolean): void {
    this.#crash(this.#near, this.#far, incarnation, loses)
    if (this.#far !== null) this.#crash(this.#far, this.#near, incarnation, loses)
    this.#forget()
  }

  cut(broken: LinkPredicate): void {
    const here = this.#near.owner.host
    const there = this.#far?.owner.host ?? this.#host()
    if (broken(here, there) || broken(there, here)) this.#break('ECONNRESET: cut')
  }

  #connect(): void {
    const near = this.#near
    if (near.closing || !near.owner.alive || this.#far !== null) return
    const { faults, find, address } = this.#dial
    const here = near.owner.host
    const there = this.#host()
    this.#hanging = faults.isPartitioned(here, there) || faults.isPartitioned(there, here)
    if (this.#hanging) return
    const bound = find()
    if (bound === undefined) return this.#end(near, `ECONNREFUSED: nothing is listening at ${address}`)
    this.#timeout?.cancel()
    this.#accept(near, bound)
  }

  #accept(near: End, bound: Bound): void {
    const far: End = { owner: bound.owner, handlers: null, pipe: null, closing: false, ended: false }
    this.#far = far
    near.pipe = this.#pipe(near, far)
    far.pipe = this.#pipe(far, near)
    const { pipe } = far
    far.handlers = bound.accept({
      remote: `${near.owner.host}:0`,
      token: this.#dial.token,
      get bufferedBytes() {
        return pipe.heldBytes
      },
      send: (frame) => this.#send(far, frame),
      close: () => this.#close(far, near),
    })
    for (const frame of this.#early) this.#send(near, frame)
    this.#early = []
    if (!near.closing) near.handlers?.opened?.()
  }

  #pipe(from: End, to: End): Pipe {
    const { faults, timers, scribble } = this.#dial
    const info = (): ConnectionInfo => ({
      dialler: this.#near.owner.host,
      acceptor: this.#far?.owner.host ?? '',
      opening: this.#opening,
    })
    return createPipe({
      faults,
      timers,
      scribble,
      isToAcceptor: to === this.#far,
      from: from.owner.host,
      to: to.owner.host,
      isBlackHoled: () => faults.isBlackHoled(info, from.owner.host, to.owner.host),
      receive: (frame) => {
        if (!to.closing && to.owner.alive) to.handlers?.frame(frame)
      },
    })
  }

  #send(from: End, frame: Uint8Array): void {
    if (from.closing || !from.owner.alive) return
    if (from.pipe?.send(frame) === false) this.#break('ECONNRESET: a frame was lost')
  }

  #close(from: End, other: End | null): void {
    if (from.closing || !from.owner.alive) return
    from.closing = true
    if (other !== null) from.pipe?.finish(() => this.#end(other, 'closed by the other side'))
    this.#dial.timers.endOfTurn(() => this.#end(from, 'closed by this side'))
  }

  /** Breaks the connection in both directions. Each side is notified asynchronously, never from inside one of its own calls. */
  #break(reason: string): void {
    const { timers, faults } = this.#dial
    for (const side of [this.#near, this.#far]) {
      if (side === null) continue
      side.pipe?.stop()
      side.closing = true
      if (!side.ended) timers.after(faults.latencyMs, () => this.#end(side, reason))
    }
  }

  /**
   * Closes `side` if it belongs to the crashed process. Its in-flight frames are still delivered unless `loses` is true. Afterwards, the
   * other side sees the connection close.
   */
  #crash(side: End, other: End | null, incarnation: Incarnation, loses: boolean): void {
    if (side.owner !== incarnation) return
    side.ended = true
    side.closing = true
    if (other === null) return
    other.pipe?.stop()
    if (loses) side.pipe?.lose()
    side.pipe?.finish(() => this.#end(other, 'ECONNRESET: the other process is gone'))
  }

  #end(side: End, reason: string): void {
    if (side.ended) return
    side.ended = true
    side.closing = true
    this.#forget()
    if (side.owner.alive) side.handlers?.closed(reason)
  }

  #forget(): void {
    if (!this.#near.ended) return
    this.#timeout?.cancel()
    if (this.#far === null || this.#far.ended) this.#dial.faults.remove(this)
  }

  #host(): string {
    return this.#dial.find()?.owner.host ?? this.#dial.address
  }
}
