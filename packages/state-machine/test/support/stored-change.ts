import type { RowChange } from '../../src/replicated-state.ts'

/** Returns a change as a store keeps it: copied, and with its value in one piece. */
export function storedChange({ kind, slot, key, value, tail }: RowChange): RowChange {
  const whole = value === null || tail === undefined ? value : new Uint8Array(Buffer.concat([value, tail]))
  return { kind, slot, key: new Uint8Array(key), value: whole }
}
