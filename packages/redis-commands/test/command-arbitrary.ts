// Generates commands for the property tests.
import * as fc from 'fast-check'

/** Generates the arguments that replace a word of a template. */
export type Placeholders = Readonly<Record<string, fc.Arbitrary<string | readonly string[]>>>

/** Generates the words of one command. Each line holds templates that are separated by `|`, such as `GET key|SET key text`. */
export function commandsLike(lines: readonly string[], placeholders: Placeholders): fc.Arbitrary<string[]> {
  const templates = lines.flatMap((line) => line.split('|'))
  const wordsOf = (template: string) =>
    fc.tuple(...template.split(' ').map((word) => placeholders[word] ?? fc.constant(word)))
  return fc.oneof(...templates.map(wordsOf)).map((words) => words.flat())
}
