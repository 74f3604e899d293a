// The stored form of an instance of a registered class: the name of the class, and the data that its `encode` returned.
import { addExtension } from 'msgpackr'

/** The extension type. A client that does not know it fails instead of returning another value. */
const INSTANCE = 0x6e
/** An array of the name and the data follows these bytes. */
export const INSTANCE_HEADER: Uint8Array = Uint8Array.of(0xd4, INSTANCE, 0)

/** Returns the value that a reader gets for a stored instance, or throws. Instances within `data` are already revived. */
export type Reviver = (name: string, data: unknown) => unknown

interface Unpacking {
  /** The reviver of the `unpack` that is running; undefined outside of one. */
  revive: Reviver | undefined
}

/**
 * msgpackr has one table of extensions for the process, and passes them no context. A bundler may load this module twice, and only one copy's
 * extension is then in the table, so all copies share this state.
 */
export const unpacking: Unpacking = ((globalThis as Record<symbol, Unpacking | undefined>)[
  Symbol.for('quorate.unpacking')
] ??= { revive: undefined })

/** The reviver of tools that show values and know no classes. */
export const describeInstance: Reviver = (name, data) => ({ quorateClass: name, value: data })

export function registerInstanceExtension(): void {
  addExtension({ type: INSTANCE, read: readInstance })
}

function readInstance(items: unknown): unknown {
  if (!Array.isArray(items) || items.length !== 2 || typeof items[0] !== 'string')
    throw new Error('the extension holds no instance')
  if (unpacking.revive === undefined) throw new Error('this reader knows no classes')
  return unpacking.revive(items[0], items[1])
}
