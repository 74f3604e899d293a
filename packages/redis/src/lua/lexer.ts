// Tokenizes a script by the rules of Lua 5.1. Each character of the input represents one byte.
import { unsupportedLua } from './unsupported.ts'

export interface Token {
  /** `sign` covers operators, punctuation and keywords such as `if`. `end` marks the end of the script. */
  readonly type: 'name' | 'sign' | 'number' | 'text' | 'end'
  /** For a string literal, this excludes the quotes. */
  readonly text: string
  readonly line: number
}

const KEYWORDS = new Set(
  'and break do else elseif end false for function if in local nil not or repeat return then true until while'.split(
    ' ',
  ),
)

/**
 * Matches whitespace and comments. Whitespace is defined as in C, without JavaScript's extra characters. A line comment ends at CR or LF.
 */
const SPACE = /(?:[ \t-\r]+|--\[(=*)\[[^]*?\]\1\]|--(?!\[=*\[)[^\r\n]*)*/y
/**
 * Matches one token. `--` deliberately does not match: `SPACE` has already skipped valid comments, so it can only start an unterminated
 * comment. Failing immediately keeps `SPACE` from repeatedly searching the rest of the script for the comment's end.
 */
const TOKEN =
  /([A-Za-z_]\w*)|(\d+(?:\.\d*)?(?:[eE][-+]?\d+)?(?![\w.]))|("(?:\\[^]|[^"\\\r\n])*"|'(?:\\[^]|[^'\\\r\n])*')|(\.\.(?!\.)|\.(?!\.)|[=~<>]=|-(?!-)|[+*/%<>=(){}[\],;#])/y
const ESCAPES: Readonly<Record<string, string>> = {
  n: '\n',
  r: '\r',
  t: '\t',
  '\\': '\\',
  '"': '"',
  "'": "'",
}

/** @throws CommandError */
export function tokenize(script: string): Token[] {
  const tokens: Token[] = []
  let [at, line] = [0, 1]
  for (;;) {
    const start = endOf(SPACE, script, at)
    line += script.slice(at, start).split('\n').length - 1
    if (start === script.length) return [...tokens, { type: 'end', text: 'unexpected end of script', line }]
    at = endOf(TOKEN, script, start)
    if (at === 0) return unsupportedLua(JSON.stringify(script.slice(start, start + 16)), line)
    tokens.push({ ...tokenOf(script.slice(start, at), line), line })
  }
}

function endOf(pattern: RegExp, script: string, from: number): number {
  pattern.lastIndex = from
  pattern.exec(script)
  return pattern.lastIndex
}

function tokenOf(text: string, line: number): Omit<Token, 'line'> {
  if (/^["']/.test(text)) return { type: 'text', text: unescaped(text.slice(1, -1), line) }
  if (/^\d/.test(text)) return { type: 'number', text }
  return { type: /^\w/.test(text) && !KEYWORDS.has(text) ? 'name' : 'sign', text }
}

const unescaped = (text: string, line: number): string =>
  text.replaceAll(/\\([^])/g, (escape, letter: string) => ESCAPES[letter] ?? unsupportedLua(escape, line))
