// Measures text in terminal columns. The library `string-width` builds a segmenter and emoji patterns when it is imported, which would
// slow down the start of every command and node, so this file uses only that library's table of widths.
import { eastAsianWidth } from 'get-east-asian-width'

const ASCII = /^[ -~]*$/
const INVISIBLE = /^[\p{Mark}\p{Default_Ignorable_Code_Point}]+$/u
/** U+FE0F asks for a symbol to be drawn as an emoji. */
const EMOJI = /\p{Emoji_Presentation}|\p{Emoji}\uFE0F/u

/** No character of a real text takes more code units for each of its columns. A family emoji has 11 for two. */
const CODE_UNITS_PER_COLUMN_MAX = 16

/** Created for the first text that is not ASCII. */
let segmenter: Intl.Segmenter | undefined

/** Returns the columns that the text takes. Its control characters must be escaped. */
export function displayWidth(text: string): number {
  if (ASCII.test(text)) return text.length
  let width = 0
  for (const { segment } of graphemesOf(text)) width += graphemeWidth(segment)
  return width
}

/** Returns the text if it fits into `widthMax` columns, and otherwise its start with an ellipsis. */
export function truncateToWidth(text: string, widthMax: number): string {
  if (ASCII.test(text)) return text.length <= widthMax ? text : `${text.slice(0, widthMax - 1)}…`
  // The segmenter copies its whole input, and a value may have a million characters.
  const start = text.slice(0, CODE_UNITS_PER_COLUMN_MAX * (widthMax + 1))
  let width = 0
  let end = 0
  for (const { segment, index } of graphemesOf(start)) {
    if (width < widthMax) end = index
    width += graphemeWidth(segment)
    if (width > widthMax) return `${text.slice(0, end)}…`
  }
  return start.length === text.length ? text : `${text.slice(0, end)}…`
}

const graphemesOf = (text: string): Intl.Segments => (segmenter ??= new Intl.Segmenter()).segment(text)

function graphemeWidth(grapheme: string): number {
  if (INVISIBLE.test(grapheme)) return 0
  return EMOJI.test(grapheme) ? 2 : eastAsianWidth(grapheme.codePointAt(0) ?? 0)
}
