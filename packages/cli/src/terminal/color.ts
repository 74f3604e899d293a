// Terminal colours. In `auto` mode they are disabled for pipes and when NO_COLOR is set (no-color.org).
import process from 'node:process'
import { styleText } from 'node:util'

export const colorChoices = ['auto', 'always', 'never'] as const
export type ColorChoice = (typeof colorChoices)[number]

/** Returns whether output to a stream should be colorized. */
export function useColor(choice: ColorChoice, isTerminal: boolean): boolean {
  if (choice !== 'auto') return choice === 'always'
  const { NO_COLOR, TERM } = process.env
  return isTerminal && (NO_COLOR === undefined || NO_COLOR === '') && TERM !== 'dumb'
}

export type Style = 'bold' | 'dim' | 'green' | 'yellow' | 'red'

/** Applies `style` to the text if `color` is true. */
export function colorize(text: string, style: Style | null, color: boolean): string {
  return color && style !== null ? styleText(style, text, { validateStream: false }) : text
}
