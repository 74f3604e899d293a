// An internal option of `set`, with which `getOrSet` says that it looks up the state of the tags itself.

export const IS_REFILLED: unique symbol = Symbol('isRefilled')

export interface RefilledOption {
  readonly [IS_REFILLED]?: true
}

export const isRefilled = (options: object): boolean => IS_REFILLED in options
