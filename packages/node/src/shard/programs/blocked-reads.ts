// The read-only programs that wait for a change of their keys, on behalf of blocking commands (docs/internals/programs.md, "Blocking").
//
// A read-only program that blocks needs no new frame, and the node need not understand lengths or stream ids.
import { KeyMap, type LoggedProgram } from '@quorate/protocol'
import type { Timer } from '@quorate/runtime'
import { keyName } from '@quorate/state-machine'
import type { ReplicaHost } from '../../replication/group/host.ts'

interface BlockedRead {
  readonly names: readonly string[]
  readonly timer: Timer
  readonly resume: () => void
}

export class BlockedReads {
  readonly #host: Pick<ReplicaHost, 'timers' | 'turn'>
  readonly #byKey = new KeyMap<string, Set<BlockedRead>>()

  constructor(host: Pick<ReplicaHost, 'timers' | 'turn'>) {
    this.#host = host
  }

  /** Calls `resume` once: after a program has changed one of the keys, or after the timeout. */
  add(names: readonly string[], timeoutMs: number, resume: () => void): void {
    const read: BlockedRead = {
      names,
      resume,
      timer: this.#host.timers.after(timeoutMs, () => this.#wake(read)),
    }
    for (const name of names) this.#byKey.set(name, (this.#byKey.get(name) ?? new Set()).add(read))
  }

  applied(programs: readonly LoggedProgram[]): void {
    if (this.#byKey.size === 0) return
    if (programs.some(({ effects }) => effects[0]?.op === 'flush')) return this.wakeAll()
    for (const { effects } of programs)
      for (const { key } of effects) for (const read of this.#byKey.get(keyName(key)) ?? []) this.#wake(read)
  }

  wakeAll(): void {
    for (const reads of this.#byKey.values()) for (const read of reads) this.#wake(read)
  }

  #wake(read: BlockedRead): void {
    read.timer.cancel()
    for (const name of read.names) {
      const reads = this.#byKey.get(name)
      reads?.delete(read)
      if (reads?.size === 0) this.#byKey.delete(name)
    }
    // The read must not run in the middle of apply, before the rest of the log entry has invalidated near caches.
    this.#host.turn.at('admit', read.resume)
  }
}
