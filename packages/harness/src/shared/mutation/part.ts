// Divides the mutants into parts, because one night has no time for all of them.
import { crc32 } from 'node:zlib'

export interface Part {
  /** From 1 to `count`. */
  readonly number: number
  readonly count: number
}

/** Parses `2/4`, and throws if the text names no part. */
export function parsePart(text: string): Part {
  const [, number = 0, count = 0] = /^(\d+)\/(\d+)$/.exec(text)?.map(Number) ?? []
  if (number < 1 || number > count)
    throw new Error(`--part ${text}: must be like 2/4, for the second of four parts`)
  return { number, count }
}

/** The name alone decides, so that a new mutant moves no other mutant into a part whose night has passed. */
export const isInPart = (name: string, { number, count }: Part): boolean => crc32(name) % count === number - 1
