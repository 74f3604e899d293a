// Functions for member lists, whose order is not significant.

export const ascending = (incarnations: Iterable<number>): number[] =>
  [...incarnations].toSorted((left, right) => left - right)

export const sameMembers = <Member>(left: readonly Member[], right: readonly Member[]): boolean =>
  left.length === right.length && left.every((one) => right.includes(one))
