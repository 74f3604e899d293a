// One direction of an in-memory connection. It delivers frames after a simulated delay.
import { ownedCopy, SHARED_BYTES_MIN } from '@quorate/protocol'
import type { Timer, Timers } from '@quorate/runtime'
import type { Faults } from './faults.ts'

export interface Pipe {
  /** Returns false if the frame is lost on a TCP-like link, in which case the caller must break the connection. */
  send(frame: Uint8Array): boolean
  /** Queues an end-of-stream marker. `arrived` is called after all frames queued earlier have been delivered. */
  finish(arrived: () => void): void
  /** Resumes delivery if the partition has healed. */
  resume(): void
  /** Permanently stops delivery. */
  stop(): void
  /** Drops the frames in flight, but keeps the end-of-stream marker. */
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
  /** True if the receiver has accepted the connection, and so may keep large frames. */
  readonly isToAcceptor: boolean
  /** Returns true while a black hole blocks this direction of this connection. */
  readonly isBlackHoled: () => boolean
  readonly receive: (frame: Uint8Array) => void
}

/** The byte with which a frame is overwritten after its handler returns, unless the receiver may keep it. */
const SCRIBBLE = 0xdb

export function createPipe(options: PipeOptions): Pipe {
  const { faults, timers, from, to } = options
  // The frames in flight on a TCP-like link, in order. The head is delivered once its delay has passed and the link is not partitioned.
  let queue: Item[] = []
  const armed = new Set<Timer>()
  let stopped = false

  const isPartitioned = (): boolean => faults.isPartitioned(from, to) || options.isBlackHoled()
  const later = (delayMs: number, callback: () => void): void => {
    const timer = timers.after(delayMs, () => {
      armed.delete(timer)
      if (!stopped) callback()
    })
    armed.add(timer)
  }
  const drain = (): void => {
    // Recheck after each delivery, because the handler may stop the pipe or partition the hosts.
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
          later(delay, () => {
            if (!isPartitioned()) deliverFrame(options, frame)
          })
        }
        return true
      }
      if (delays.length === 0) return false
      enqueue(frame.byteLength, Math.max(...delays), () => deliverFrame(options, frame))
      return true
    },
    finish: (arrived) => {
      if (!stopped) enqueue(0, closeDelayMs(options), arrived)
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

/** The frames of a lossy link bypass the queue. Without the distance, a close would overtake every last frame, such as a refusal. */
const closeDelayMs = ({ faults, from, to }: PipeOptions): number =>
  faults.latencyMs + (faults.isLossy(from, to) ? faults.distanceMs(from, to) : 0)

/** A real socket may read a frame long after `send`. An earlier copy would hide a sender that reuses the frame's memory. */
function deliverFrame(options: PipeOptions, frame: Uint8Array): void {
  const copy = ownedCopy(frame)
  options.receive(copy)
  const mayBeKept = options.isToAcceptor && copy.length >= SHARED_BYTES_MIN
  if (options.scribble && !mayBeKept) copy.fill(SCRIBBLE)
}
