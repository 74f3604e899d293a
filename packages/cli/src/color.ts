// Colours for people: in `auto` never in a pipe, and never if NO_COLOR is set (no-color.org).
import process from 'node:process'
import { styleText } from 'node:util'

export const colorChoices = ['auto', 'always', 'never'] as const
export type ColorChoice = (typeof colorChoices)[number]

/** Returns whether to paint what goes to a stream. */
export function useColor(choice: ColorChoice, isTerminal: boolean): boolean {
  if (choice !== 'auto') return choice === 'always'
  const { NO_COLOR, TERM } = process.env
  return isTerminal && (NO_COLOR === undefined || NO_COLOR === '') && TERM !== 'dumb'
}

export type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red'

/** Returns a text with its style, or as it is. */
export function colorize(text: string, style: Style | null, color: boolean): string {
  return color && style !== null ? styleText(style, text, { validateStream: false }) : text
}
