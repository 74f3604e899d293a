// Pipelines on strings that no other client uses, and the check of their order (docs/correctness.md, rule 33).
import type { SeededRandom } from '../seeded-random.ts'
import { isError } from './port-connection.ts'
import type { Argv } from './program-calls.ts'

const COMMANDS = 10
const MISSING = 'nil'

/** Most commands use the first key, so that its reads and writes take turns. The pipeline ends by deleting the keys. */
export function drawStringPipeline(
  random: SeededRandom,
  keys: readonly [string, ...string[]],
  nextValue: () => string,
): Argv[] {
  const pickKey = (): string => (random.chance(0.7) ? keys[0] : random.pick(keys))
  const draw = (): Argv => {
    if (random.chance(0.75)) return random.chance(0.5) ? ['GET', pickKey()] : ['SET', pickKey(), nextValue()]
    const [one, other, value] = [pickKey(), random.pick(keys), nextValue()]
    return random.pick<Argv>([
      ['MSET', one, value, other, value],
      ['DEL', one, other],
    ])
  }
  return [...Array.from({ length: COMMANDS }, draw), ['DEL', ...keys]]
}

/** Describes each GET that shows neither the last successful write of its key nor a later one that failed. The keys are missing at first. */
export function outdatedReadsIn(
  commands: readonly Argv[],
  replies: readonly string[],
  mayEvict: boolean,
): string[] {
  const possible = new Map<unknown, string[]>()
  const possibleOf = (key: unknown): string[] => possible.get(key) ?? [MISSING]
  return replies.flatMap((reply, at) => {
    const [name, ...args] = commands[at] ?? []
    if (name === 'GET') {
      const isRight = isError(reply) || (mayEvict && reply === MISSING) || possibleOf(args[0]).includes(reply)
      return isRight
        ? []
        : `command ${at + 1} of "${commands.map((one) => one.join(' ')).join('; ')}" got ${reply}`
    }
    const value = name === 'DEL' ? MISSING : `"${String(args[1])}"`
    for (const key of args.filter((_, index) => name === 'DEL' || index % 2 === 0))
      possible.set(key, [...(isError(reply) ? possibleOf(key) : []), value])
    return []
  })
}
