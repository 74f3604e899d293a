// One direction of a connection in memory: frames sent at one end come out at the other, later.
import { allocOwned } from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import type { Faults } from './faults.ts'

export interface Pipe {
  /** Returns false if a stream has lost the frame for good: then the connection must break. */
  send(frame: Uint8Array): boolean
  /** Calls back behind everything that was sent before on a stream. */
  finish(arrived: () => void): void
  /** Goes on if a partition has healed. */
  resume(): void
  /** Delivers nothing more. */
  stop(): void
  /** Forgets the frames on their way, but not the end. */
  lose(): void
  /** Bytes held back by a partition. */
  readonly heldBytes: number
}

interface Item {
  readonly bytes: number
  /** True when the delay has passed. */
  due: boolean
  readonly deliver: () => void
}

export interface PipeOptions {
  readonly faults: Faults
  readonly timers: Timers
  readonly from: string
  readonly to: string
  readonly scribble: boolean
  /** True while this direction of this connection is severed by itself. */
  readonly isBlackHoled: () => boolean
  readonly receive: (frame: Uint8Array) => void
}

/** Overwrites the bytes of a frame after its receiver returned. */
const SCRIBBLE = 0xdb

export function createPipe(options: PipeOptions): Pipe {
  const { faults, timers, from, to } = options
  // Frames of a stream, in order; the first waits for its delay and for the end of a partition.
  let queue: Item[] = []
  const armed = new Set<Timer>()
  let stopped = false

  const isPartitioned = (): boolean => faults.isPartitioned(from, to) || options.isBlackHoled()
  const deliverFrame = (copy: Uint8Array): void => {
    options.receive(copy)
    if (options.scribble) copy.fill(SCRIBBLE)
  }
  const later = (delayMs: number, callback: () => void): void => {
    const timer = timers.after(delayMs, () => {
      armed.delete(timer)
      if (!stopped) callback()
    })
    armed.add(timer)
  }
  const drain = (): void => {
    // Each delivery may change everything: stop the pipe, or partition its hosts.
    for (let head = queue[0]; head?.due === true && !isPartitioned(); head = queue[0]) {
      queue.shift()
      head.deliver()
    }
  }
  const enqueue = (bytes: number, delayMs: number, deliver: () => void): void => {
    const item: Item = { bytes, due: false, deliver }
    queue.push(item)
    later(delayMs, () => {
      item.due = true
      drain()
    })
  }
  return {
    send: (frame) => {
      if (stopped) return true
      const delays = faults.delays(from, to, frame)
      if (faults.isLossy(from, to)) {
        for (const delay of delays) {
          const copy = copyOf(frame)
          later(delay, () => {
            if (!isPartitioned()) deliverFrame(copy)
          })
        }
        return true
      }
      if (delays.length === 0) return false
      const copy = copyOf(frame)
      enqueue(copy.byteLength, Math.max(...delays), () => deliverFrame(copy))
      return true
    },
    finish: (arrived) => {
      if (!stopped) enqueue(0, faults.latencyMs, arrived)
    },
    resume: drain,
    stop: () => {
      stopped = true
      queue = []
      for (const timer of armed) timer.cancel()
      armed.clear()
    },
    lose: () => {
      queue = queue.filter((item) => item.bytes === 0)
    },
    get heldBytes() {
      return queue.length > 0 && isPartitioned() ? queue.reduce((bytes, item) => bytes + item.bytes, 0) : 0
    },
  }
}

function copyOf(frame: Uint8Array): Uint8Array {
  const copy = allocOwned(frame.length)
  copy.set(frame)
  return copy
}
