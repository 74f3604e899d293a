// Marks the internal operations that need less than the whole order of a key's calls.

/**
 * `true` takes no place. That is for the state of tags, whose writes are conditional or commute, and for the polls of a fill lease. `lease`
 * marks the write of a fill lease, which no read waits for.
 */
export const UNORDERED: unique symbol = Symbol('quorate.unordered')

export interface UnorderedOption {
  readonly [UNORDERED]?: true | 'lease'
}

export const unordered: UnorderedOption = { [UNORDERED]: true }
export const asLease: UnorderedOption = { [UNORDERED]: 'lease' }
