// Reads and rewrites transcripts of commands and their answers. packages/redis/suite/answers/README.md describes the format.
import assert from 'node:assert/strict'
import { createHash } from 'node:crypto'
import { splitArgs } from '../../shared/store/resp-client.ts'

/** The ways in which a key command is sent. */
export const ways = ['alone', 'in MULTI', 'in a script'] as const
export type Way = (typeof ways)[number]

/** The real server, or Quorate's Redis port. */
export type Side = 'redis' | 'port'

export interface Step {
  /** The number of the command's line, from 1. */
  readonly line: number
  /** The command as it is written. */
  readonly command: string
  /** Empty if the step only reads the next message. */
  readonly argv: readonly Buffer[]
  readonly client: 1 | 2
  readonly isApproximate: boolean
  /** The answers that are written down. `expectedAnswer` derives the others. */
  readonly answers: Readonly<Record<Side, Partial<Record<Way, string>>>>
}

/** Steps that begin with an empty database and new connections. */
export interface Section {
  readonly resp: 2 | 3
  readonly steps: Step[]
}

export type Answers = Map<Step, string>

/** Precedes the error of a command that MULTI refuses at once, which aborts the transaction. */
export const NOT_QUEUED = 'not queued: '

const COMMAND = /^(?<approximate>~?)(?<client>2?)> (?<command>.+)$/
const OTHER_WAY = /^(?<way>in MULTI|in a script): (?<answer>.+)$/
const DIFFERENCE = /^port(?: (?<way>in MULTI|in a script))?: (?<answer>.+)$/
const REASON = /^because \w/
const REPETITION = /<(\d+)\.\.(\d+) ([^>]+)>/g
const ANSWER_CHARACTERS_MAX = 400
const KEPT_CHARACTERS = 100

/** @throws AssertionError with the number of the first line that breaks the format. */
export function parseTranscript(text: string): Section[] {
  const sections: Section[] = []
  const lines = text.split('\n')
  for (let at = 0; at < lines.length; at += 1) {
    const line = lines[at] ?? ''
    if (line.startsWith('## ')) sections.push({ resp: line.endsWith('(RESP3)') ? 3 : 2, steps: [] })
    if (line === '' || line.startsWith('#')) continue
    const { steps } = sections.at(-1) ?? assert.fail(`line ${at + 1} precedes the first section`)
    const { approximate, client, command } = COMMAND.exec(line)?.groups ?? {}
    if (command === undefined) {
      at += addAnswer(steps.at(-1), line, lines[at + 1] ?? '', at + 1)
      continue
    }
    steps.push({
      line: at + 1,
      command,
      argv: command === '...' ? [] : splitArgs(expand(command)),
      client: client === '2' ? 2 : 1,
      isApproximate: approximate === '~',
      answers: { redis: {}, port: {} },
    })
  }
  return sections
}

/** Returns the answer that the transcript demands of a server, or undefined if none has been recorded yet. */
export function expectedAnswer({ answers }: Step, side: Side, way: Way): string | undefined {
  const from = ({ [way]: written, alone }: Step['answers'][Side]): string | undefined =>
    written ?? (alone === undefined ? undefined : usualAnswer(alone, way))
  return (side === 'port' ? from(answers.port) : undefined) ?? from(answers.redis)
}

/** Returns the transcript with new answers of the real server. It keeps the differences of the port, and their reasons. */
export function withAnswers(text: string, recorded: Readonly<Record<Way, Answers>>): string {
  const lines: (string | null)[] = text.split('\n').map((line) => (OTHER_WAY.test(line) ? null : line))
  for (const [step, alone] of recorded.alone) {
    const unusual = ways.flatMap((way) => {
      const answer = recorded[way].get(step)
      return answer === undefined || answer === usualAnswer(alone, way) ? [] : [`${way}: ${answer}`]
    })
    lines[step.line - 1] = [lines[step.line - 1], alone, ...unusual].join('\n')
    if (step.answers.redis.alone !== undefined) lines[step.line] = null
  }
  return lines.filter((line) => line !== null).join('\n')
}

/** Replaces the end of a long answer by its hash, so that a line stays readable and still depends on every byte. */
export function abridge(answer: string): string {
  if (answer.length <= ANSWER_CHARACTERS_MAX) return answer
  const hash = createHash('sha256').update(answer).digest('hex').slice(0, 16)
  return `${answer.slice(0, KEPT_CHARACTERS)}... (${answer.length} characters, SHA-256 ${hash})`
}

/** Derives the answer in another way from the answer alone. A transcript has a line for that way only if Redis deviates from this. */
function usualAnswer(alone: string, way: Way): string {
  const isWrongCount = alone.startsWith('-ERR wrong number of arguments')
  if (way === 'in MULTI' && isWrongCount) return NOT_QUEUED + alone
  if (way !== 'in a script') return alone
  if (isWrongCount) return '-ERR Wrong number of args calling Redis command from script'
  return alone === 'nil list' ? 'nil' : alone
}

/** Adds the answer in a line to its step. Returns 1 if the next line is the reason for that answer, and otherwise 0. */
function addAnswer(step: Step | undefined, line: string, nextLine: string, number: number): number {
  assert(step !== undefined, `line ${number} is an answer without a command`)
  const difference = DIFFERENCE.exec(line)?.groups
  const { way = 'alone', answer = line } = difference ?? OTHER_WAY.exec(line)?.groups ?? {}
  const answers = step.answers[difference === undefined ? 'redis' : 'port']
  assert(!(way in answers), `line ${number} is a second answer to one command`)
  assert(difference === undefined || REASON.test(nextLine), `line ${number} is a difference without a reason`)
  answers[way as Way] = answer
  return difference === undefined ? 0 : 1
}

/** Expands `<1..3 f%d>` to `f1 f2 f3`. `%04d` pads the number with zeros. */
const expand = (command: string): string =>
  command.replaceAll(REPETITION, (_, first: string, last: string, words: string) =>
    Array.from({ length: Number(last) - Number(first) + 1 }, (__, index) =>
      words.replaceAll(/%(\d*)d/g, (___, width: string) =>
        String(Number(first) + index).padStart(Number(width), '0'),
      ),
    ).join(' '),
  )
