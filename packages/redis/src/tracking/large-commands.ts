// The commands of one connection that have too many keys to track in one step. Their keys enter the table after the reply, in slices.
// Until then, the feed notes every change, so that a key which has changed meanwhile is invalidated instead (docs/correctness.md, rule 45).
import type { ErrorReply } from '@quorate/protocol'
import type { PortReply } from '../protocol/reply.ts'
import type { Backlog, KeySteps } from './backlog.ts'
import { ChangedKeys } from './changed-keys.ts'
import { errorIn, type KeyUse } from './key-uses.ts'

/** Once a connection's answered commands hold 64 MiB, it sends them faster than the node tracks them. */
const BYTES_MAX = 67_108_864

export interface LargeCommandsDeps {
  /** The feed adds each change to all of these. */
  readonly recordings: Set<ChangedKeys>
  readonly backlog: Pick<Backlog, 'add'>
  /** Called for each use of an answered command, with the error of that command. */
  readonly track: (use: KeyUse, changed: ChangedKeys, error: ErrorReply | null) => void
  /** Called instead of `track` if the connection is too far ahead. */
  readonly overflowed: () => void
}

interface LargeCommand {
  readonly uses: Iterable<KeyUse>
  /** The memory that the command's arguments hold. */
  readonly bytes: number
  readonly changed: ChangedKeys
}

export class LargeCommands {
  readonly #deps: LargeCommandsDeps
  /** The commands whose keys are not all tracked yet, by their number on the connection. */
  readonly #commands = new Map<number, LargeCommand>()
  /** The memory of the answered ones among them. */
  #answeredBytes = 0

  constructor(deps: LargeCommandsDeps) {
    this.#deps = deps
  }

  /** Call this before the command starts. `uses` is read after the reply. */
  add(number: number, uses: Iterable<KeyUse>, bytes: number): void {
    const changed = new ChangedKeys()
    this.#deps.recordings.add(changed)
    this.#commands.set(number, { uses, bytes, changed })
  }

  /** Ignores a command that is not large. */
  answered(number: number, reply: PortReply): void {
    const command = this.#commands.get(number)
    if (command === undefined) return
    if (this.#answeredBytes >= BYTES_MAX) {
      this.#forget(number, command)
      return this.#deps.overflowed()
    }
    this.#answeredBytes += command.bytes
    // Only the errors are kept, because the reply may be large.
    const errors = Array.isArray(reply) ? reply.map((_, at) => errorIn(reply, at)) : []
    this.#deps.backlog.add(this.#track(number, command, errorIn(reply, null), errors))
  }

  clear(): void {
    for (const [number, command] of this.#commands) this.#forget(number, command)
  }

  *#track(
    number: number,
    command: LargeCommand,
    error: ErrorReply | null,
    errors: readonly (ErrorReply | null)[],
  ): KeySteps {
    for (const use of command.uses) {
      this.#deps.track(use, command.changed, error ?? errors[use.commandIndex ?? -1] ?? null)
      yield use.key.length
    }
    this.#answeredBytes -= command.bytes
    this.#forget(number, command)
  }

  #forget(number: number, { changed }: LargeCommand): void {
    this.#commands.delete(number)
    this.#deps.recordings.delete(changed)
  }
}
