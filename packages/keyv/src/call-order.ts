// Keeps the calls that write one key in their order. The client cannot do that alone, because each of them reads before it writes.
import { KeyMap } from '@quorate/protocol'

type Kind = 'set' | 'delete'

/** A call's position among the calls on its key. */
export interface KeyTurn {
  /** Resolves when a delete may read the key, or a set may hand its write to the client, which orders it from then on. */
  readonly ready: Promise<unknown>
  /** Lets the next set write, while this one is still in flight. */
  written(): void
  /** Must be called once. Returns true if no later call on the key has begun. */
  end(): boolean
}

interface LastCall {
  readonly kind: Kind
  /** What a further call of the same kind waits for. Deletes need no order among themselves. */
  readonly sameKind: Promise<unknown>
  /** Resolves when this call and all earlier ones have ended. */
  readonly ended: Promise<unknown>
}

const none = Promise.resolve()

export class CallOrder {
  readonly #last = new KeyMap<string, LastCall>()

  take(key: string, kind: Kind): KeyTurn {
    const earlier = this.#last.get(key)
    const ready = earlier === undefined ? none : earlier.kind === kind ? earlier.sameKind : earlier.ended
    const { promise: whenWritten, resolve: written } = Promise.withResolvers<void>()
    const { promise: whenEnded, resolve: ended } = Promise.withResolvers<void>()
    const own: LastCall = {
      kind,
      sameKind: kind === 'set' ? ready.then(() => whenWritten) : ready,
      ended: earlier?.ended.then(() => whenEnded) ?? whenEnded,
    }
    this.#last.set(key, own)
    void own.ended.then(() => this.#last.get(key) === own && this.#last.delete(key))
    const end = (): boolean => {
      written()
      ended()
      return this.#last.get(key) === own
    }
    return { ready, written, end }
  }
}
