// Marks the writes that need no order, because they are conditional or commute. Only the state of tags has such writes.

export const UNORDERED: unique symbol = Symbol('quorate.unordered')

export interface UnorderedOption {
  readonly [UNORDERED]?: true
}
