// Tells the placeholders of `getOrSet` from users' values.
import { isPlaceholder, PLACEHOLDER_BYTES } from '@quorate/protocol'
import type { EntryContent } from '../replicated-state.ts'

/** The length of a placeholder, including its type tag. Values of any other length can be ruled out without reading them. */
export const TAGGED_PLACEHOLDER_BYTES: number = PLACEHOLDER_BYTES + 1

/** Distinguishes a user's value from a placeholder. `value` starts with its type tag. */
export const contentOf = (value: Uint8Array): EntryContent =>
  value.length === TAGGED_PLACEHOLDER_BYTES && isPlaceholder(value.subarray(1)) ? 'placeholder' : 'value'
