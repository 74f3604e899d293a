// Finds the level that a row of a snapshot needs (docs/correctness.md, rule 46).
import { levelOfKeys } from '@quorate/protocol'
import { rowKind } from './row-kind.ts'

/** The key of a deadline row begins with the deadline. */
const DEADLINE_BYTES = 8

/** Returns the level that a shard's row needs, or 0 if every supported release reads it. */
export const levelOfRow = ({ kind, key }: { readonly kind: number; readonly key: Uint8Array }): number =>
  levelOfKeys([kind === rowKind.deadline ? key.subarray(DEADLINE_BYTES) : key])
