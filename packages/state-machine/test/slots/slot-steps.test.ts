/**
 * A slot moves between shards while every command that was ever sent arrives late, again, or never. All states that this can lead to are
 * looked at: there is one owner at most, it has the data, and from each of them the slot can be served again.
 */
import { describe, expect, it } from 'vitest'
import type { SlotOwner } from '../../src/slots/slot-owner.ts'
import { type SlotStep, stepSlot } from '../../src/slots/slot-steps.ts'

interface Shard {
  readonly owner: SlotOwner
  readonly hasData: boolean
}

interface Move {
  readonly from: number
  readonly to: number
  /** Commands that were sent, and those that were done at least once. */
  readonly sent: readonly string[]
  readonly done: readonly string[]
}

interface World {
  readonly shards: readonly Shard[]
  readonly moves: readonly Move[]
}

/**
 * Steps of a move. Those of a reconciliation are in packages/node/test/control/slot-moves; what only a reconciliation sees is in
 * copies.test.ts.
 */
type MovingStep = Exclude<SlotStep, 'fence' | 'own' | 'break'>

type Rule = (step: MovingStep) => boolean

const steps: readonly MovingStep[] = ['expect', 'freeze', 'accept', 'drop', 'thaw', 'purge']
const places = ['from', 'to'] as const
type Place = (typeof places)[number]
const placesOf: Readonly<Record<MovingStep, readonly Place[]>> = {
  expect: ['to'],
  freeze: ['from'],
  accept: ['to'],
  drop: ['to'],
  thaw: ['from'],
  purge: places,
}

/** What has to be done before a command may be sent. */
const neededBefore = (step: MovingStep, place: Place): string | null => {
  if (step === 'accept') return 'freeze from'
  if (step === 'thaw') return 'drop to'
  if (step === 'purge') return place === 'from' ? 'accept to' : 'drop to'
  return null
}

const hasEnded = ({ done }: Move): boolean => done.includes('accept to') || done.includes('thaw from')
const owners = ({ shards }: World): Shard[] => shards.filter(({ owner }) => owner.state === 'owned')

const founded = (shards: number): World => ({
  shards: Array.from({ length: shards }, (_, at) => ({
    owner:
      at === 0
        ? { state: 'owned', move: 0, epoch: 1, lastMove: 1 }
        : { state: 'none', move: 0, epoch: 0, lastMove: 0 },
    hasData: at === 0,
  })),
  moves: [],
})

/** Returns every world that is one event away. `isAllowed` may let commands go that the protocol does not send yet. */
function* next(world: World, movesMax: number, isAllowed: Rule): Generator<World> {
  const { shards, moves } = world
  if (moves.length < movesMax && moves.every(hasEnded))
    for (const [from, { owner }] of shards.entries())
      for (const to of shards.keys())
        if (owner.state === 'owned' && to !== from)
          yield { shards, moves: [...moves, { from, to, sent: [], done: [] }] }
  for (const [at, move] of moves.entries())
    for (const step of steps)
      for (const place of placesOf[step]) {
        const name = `${step} ${place}`
        const needed = neededBefore(step, place)
        // What the target has got equals the frozen rows of the source, so these have to be there.
        const isCopied = step !== 'accept' || (shards[move.from]?.hasData ?? false)
        const maySend = isCopied && (needed === null || move.done.includes(needed) || isAllowed(step))
        if (!move.sent.includes(name)) {
          if (maySend)
            yield { shards, moves: moves.with(at, { ...move, sent: [...move.sent, name].toSorted() }) }
          continue
        }
        yield* arrived(world, at, step, place)
      }
}

function* arrived({ shards, moves }: World, at: number, step: MovingStep, place: Place): Generator<World> {
  const move = moves[at]
  const shard = move === undefined ? undefined : shards[move[place]]
  if (move === undefined || shard === undefined) return
  const owner = stepSlot(shard.owner, step, at + 2)
  if (owner === null) return
  const name = `${step} ${place}`
  const hasData = step === 'accept' ? true : step === 'purge' ? false : shard.hasData
  yield {
    shards: shards.with(move[place], { owner, hasData }),
    moves: move.done.includes(name)
      ? moves
      : moves.with(at, { ...move, done: [...move.done, name].toSorted() }),
  }
}

interface Explored {
  readonly states: number
  /** The first world that is wrong, and how. */
  readonly wrong: string | null
}

function explore(shards: number, moves: number, isAllowed: Rule = () => false): Explored {
  const first = founded(shards)
  const seen = new Map([[JSON.stringify(first), first]])
  const before = new Map<string, string[]>()
  const queue = [...seen.keys()]
  for (const key of queue) {
    const world = seen.get(key) as World
    for (const other of next(world, moves, isAllowed)) {
      const otherKey = JSON.stringify(other)
      const sources = before.get(otherKey)
      if (sources === undefined) before.set(otherKey, [key])
      else sources.push(key)
      if (seen.has(otherKey)) continue
      const served = owners(other)
      if (served.length > 1) return { states: seen.size, wrong: `two owners: ${otherKey}` }
      // Nobody sends commands of a move that has ended; those that still arrive may change nothing.
      if (served.length === 0 && other.moves.every(hasEnded))
        return { states: seen.size, wrong: `no owner: ${otherKey}` }
      if (served.some(({ hasData }) => !hasData)) return { states: seen.size, wrong: `no data: ${otherKey}` }
      seen.set(otherKey, other)
      queue.push(otherKey)
    }
  }
  // Worlds from which one can be reached where the slot is served and all moves have ended.
  const good = new Set(
    [...seen]
      .filter(([, world]) => owners(world).length === 1 && world.moves.every(hasEnded))
      .map(([key]) => key),
  )
  for (const key of good) for (const source of before.get(key) ?? []) good.add(source)
  const stuck = [...seen.keys()].find((key) => !good.has(key))
  return { states: seen.size, wrong: stuck === undefined ? null : `stuck: ${stuck}` }
}

describe('moving slots', () => {
  it('a moving slot has at most one owner, which holds its data, and can always be served again', () => {
    const { states, wrong } = explore(3, 2)
    expect(wrong).toBeNull()
    expect(states).toBeGreaterThan(10_000)
  }, 120_000)

  // Each shows that the exploration sees what it should.
  it.each([
    ['thaw', 'two owners'],
    ['purge', 'stuck'],
    ['accept', 'two owners'],
  ] as const)('the model check finds a violation if %s is sent too early', (early, how) => {
    expect(explore(2, 2, (step) => step === early).wrong).toContain(how)
  })
})
