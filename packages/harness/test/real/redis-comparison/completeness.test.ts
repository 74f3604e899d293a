// Demands recorded answers for every command in the product's table, so that a new command cannot stay untested
// (packages/redis/suite/answers/README.md, "Cases that every command needs").
import { collectionCommands, commandNameOf, keyCommands } from '@quorate/redis-commands'
import { expect, test } from 'vitest'
import { keysOf, stepsSent } from '../../../src/real/redis-comparison/replay.ts'
import { readTranscripts } from '../../../src/real/redis-comparison/transcript-files.ts'
import {
  expectedAnswer,
  NOT_QUEUED,
  type Step,
  type Way,
  ways,
} from '../../../src/real/redis-comparison/transcript.ts'

const transcripts = readTranscripts()
const sections = transcripts.flatMap((file) => file.sections)

/** Returns the commands for which no step with a recorded answer fits. A step counts only if the port must give that answer too. */
function commandsWithout(
  commands: object,
  way: Way,
  fits: (answer: string, step: Step) => boolean,
): string[] {
  const tested = sections
    .flatMap((section) => stepsSent(section, way))
    .filter((step) => {
      const answer = expectedAnswer(step, 'redis', way)
      return answer !== undefined && answer === expectedAnswer(step, 'port', way) && fits(answer, step)
    })
  const names = new Set(tested.map(({ argv }) => commandNameOf(argv)))
  return Object.keys(commands).filter((name) => !names.has(name))
}

const isSuccess = (answer: string): boolean => !answer.startsWith('-') && !answer.startsWith(NOT_QUEUED)
const hasKey = (step: Step, part: string): boolean => keysOf(step)?.some((key) => key.includes(part)) === true

test.each(ways)('every key command has a recorded successful answer %s', (way) => {
  expect(commandsWithout(keyCommands, way, isSuccess)).toEqual([])
})

test('every key command has a recorded answer for a wrong number of arguments', () => {
  expect(
    commandsWithout(keyCommands, 'alone', (answer) => answer.includes('wrong number of arguments')),
  ).toEqual([])
})

test.each([
  ['a missing key', 'none'],
  ['a key of another type', 'wrong'],
])('every key command has a recorded answer for %s, whose name contains "%s"', (_, part) => {
  expect(commandsWithout(keyCommands, 'in a script', (__, step) => hasKey(step, part))).toEqual([])
})

test('every command of collections has a recorded successful answer for a collection with pages, whose name contains "big"', () => {
  expect(
    commandsWithout(
      collectionCommands,
      'in a script',
      (answer, step) => isSuccess(answer) && hasKey(step, 'big'),
    ),
  ).toEqual([])
})

test('every answer that is marked as a difference of the port differs from the answer of Redis', () => {
  const outdated = transcripts.flatMap(({ name, sections: own }) =>
    own
      .flatMap(({ steps }) => steps)
      .filter((step) => {
        const { port } = step.answers
        // Another way takes over the port's answer to the command alone, so it needs a line of its own to agree with Redis.
        const marked = ways.filter((way) => way in port && (way === 'alone' || !('alone' in port)))
        return marked.some((way) => port[way] === expectedAnswer(step, 'redis', way))
      })
      .map(({ line, command }) => `${name}:${line}: ${command}`),
  )
  expect(outdated).toEqual([])
})
