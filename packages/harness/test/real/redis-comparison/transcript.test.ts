import { expect, test } from 'vitest'
import {
  abridge,
  expectedAnswer,
  parseTranscript,
  ways,
  withAnswers,
} from '../../../src/real/redis-comparison/transcript.ts'

const textOf = (...lines: string[]): string => ['## title', ...lines, ''].join('\n')
const stepsOf = (text: string) => parseTranscript(text).flatMap(({ steps }) => steps)

test('a repetition in a command expands to numbered arguments', () => {
  const [step] = stepsOf(textOf('> HSET h <9..10 f%d %03d> "a b"'))
  expect(step?.argv.map(String)).toEqual(['HSET', 'h', 'f9', '009', 'f10', '010', 'a b'])
})

test.each([
  [['> GET k', 'nil', 'port: :1'], 'line 4 is a difference without a reason'],
  [['> GET k', 'nil', 'nil'], 'line 4 is a second answer to one command'],
  [['nil'], 'line 2 is an answer without a command'],
])('the transcript %j is refused because %s', (lines, message) => {
  expect(() => parseTranscript(textOf(...lines))).toThrow(message)
})

test('a difference of the port in one way leaves the other ways and the answers of Redis alone', () => {
  const steps = stepsOf(textOf('> LPOP k 1', 'nil list', 'port in MULTI: []', 'because it is an example'))
  const answers = (side: 'redis' | 'port') =>
    steps.flatMap((step) => ways.map((way) => expectedAnswer(step, side, way)))
  expect(answers('redis')).toEqual(['nil list', 'nil list', 'nil'])
  expect(answers('port')).toEqual(['nil list', '[]', 'nil'])
})

test('recording replaces old answers, adds missing and unusual ones, and keeps the differences of the port', () => {
  const difference = ['port: :3', 'because it is an example']
  const text = textOf('> GET a', ':0', 'in MULTI: :9', ...difference, '> GET b')
  const steps = stepsOf(text)
  const recorded = (...answers: string[]) => new Map(steps.map((step, at) => [step, answers[at] ?? '']))
  expect(
    withAnswers(text, {
      alone: recorded(':1', ':2'),
      'in MULTI': recorded(':1', ':2'),
      'in a script': recorded(':1', ':4'),
    }),
  ).toBe(textOf('> GET a', ':1', ...difference, '> GET b', ':2', 'in a script: :4'))
})

test('long answers that differ only in their last character stay different when they are abridged', () => {
  const [first, second] = ['a', 'b'].map((last) => abridge('x'.repeat(5_000) + last))
  expect(first).not.toBe(second)
  expect(first?.length).toBeLessThan(200)
})
