// Splits a script into words, as Lua 5.1 does. Each character stands for one byte.
import { unsupportedLua } from './unsupported.ts'

export interface Token {
  /** `sign`: also the words that are no names, as `if`. `end`: the script is over. */
  readonly type: 'name' | 'sign' | 'number' | 'text' | 'end'
  /** A text comes without its quotes. */
  readonly text: string
  readonly line: number
}

const KEYWORDS = new Set(
  'and break do else elseif end false for function if in local nil not or repeat return then true until while'.split(
    ' ',
  ),
)

/** Space is what it is in C, without the other characters that JavaScript counts to it. A comment ends at either end of a line. */
const SPACE = /(?:[ \t-\r]+|--\[(=*)\[[^]*?\]\1\]|--(?!\[=*\[)[^\r\n]*)*/y
/** `--` begins a comment without an end here. Refusing it at once keeps `SPACE` from searching the rest of the script again and again. */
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

/** @throws Refused */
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
