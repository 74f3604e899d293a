// Describes where the keys of a command are, in the two forms of COMMAND INFO. Position 0 is the command's name, and -1 its last argument.
import { MapReply, type Reply, SetReply, StatusReply } from '@quorate/protocol'
import type { CommandSpec } from '@quorate/redis-commands'
import { keyFlags } from './traits.ts'

export type KeyPositions = Pick<CommandSpec, 'keyAt' | 'keys' | 'isReadOnly'>

type Positions = readonly [first: number, last: number, step: number]

/** Returns the keys at fixed positions. For the others, a command has the flag `movablekeys`. */
export function keyPositionsOf({ keyAt, keys }: KeyPositions): Positions {
  if (keys === 'all') return [1, -1, 1]
  if (keys === 'all but the first') return [2, -1, 1]
  if (keys === 'all but the last') return [1, -2, 1]
  if (keys === 'first two') return [1, 2, 1]
  if (keys === 'every second') return [1, -1, 2]
  if (keys?.hasTarget === true) return [1, 1, 1]
  return keyAt === undefined ? [0, 0, 0] : [keyAt + 1, keyAt + 1, 1]
}

export function keySpecsOf(name: string, layout: KeyPositions): Reply[] {
  const flags = keyFlags.get(name) ?? [layout.isReadOnly ? 'RO access' : 'RW update']
  return searchesOf(layout, flags.length).map(
    ([begin, find], at) =>
      new MapReply([
        ['flags', statusSet((flags[at] ?? '').split(' '))],
        ['begin_search', begin],
        ['find_keys', find],
      ]),
  )
}

export const statusSet = (words: readonly string[]): Reply =>
  new SetReply(words.map((word) => new StatusReply(word)))

type Search = readonly [begin: Reply, find: Reply]

/** `kinds` counts the kinds of keys whose flags differ. With several kinds, the first key gets a search of its own. */
function searchesOf(layout: KeyPositions, kinds: number): Search[] {
  const [first, last, step] = keyPositionsOf(layout)
  const { keys } = layout
  if (typeof keys === 'function') {
    const fixed = keys.hasTarget ? [range(1, 1, 1)] : []
    return [...fixed, ...Array.from({ length: Math.max(1, kinds - fixed.length) }, () => movable(keys))]
  }
  if (first === 0) return []
  return kinds > 1 ? [range(first, first, 1), range(first + 1, last, step)] : [range(first, last, step)]
}

const range = (first: number, last: number, keystep: number): Search => [
  typed('index', { index: first }),
  typed('range', { lastkey: last < 0 ? last : last - first, keystep, limit: 0 }),
]

const movable = ({ after, searchFrom = 1 }: Extract<KeyPositions['keys'], object>): Search =>
  after === null
    ? [typed('unknown', {}), typed('unknown', {})]
    : typeof after === 'number'
      ? [typed('index', { index: after + 1 }), typed('keynum', { keynumidx: 0, firstkey: 1, keystep: 1 })]
      : [
          typed('keyword', { keyword: after, startfrom: searchFrom }),
          typed('range', { lastkey: -1, keystep: 1, limit: 2 }),
        ]

const typed = (type: string, spec: Readonly<Record<string, Reply>>): Reply =>
  new MapReply([
    ['type', type],
    ['spec', new MapReply(Object.entries(spec))],
  ])
