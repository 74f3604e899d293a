// Parses the subset of Lua that typical lock and counter scripts use. A script that uses anything else is rejected entirely.
import { unsupportedLua } from './unsupported.ts'
import { type Token, tokenize } from './lexer.ts'

export type Expression =
  | { readonly type: 'constant'; readonly value: string | number | boolean | null }
  | { readonly type: 'variable'; readonly slot: number }
  | { readonly type: 'given'; readonly name: 'KEYS' | 'ARGV' }
  | { readonly type: 'list'; readonly items: readonly Expression[] }
  | { readonly type: 'part'; readonly of: Expression; readonly at: Expression }
  | { readonly type: 'call'; readonly name: Callable; readonly args: readonly Expression[] }
  | { readonly type: 'unary'; readonly operator: string; readonly of: Expression }
  | {
      readonly type: 'binary'
      readonly operator: string
      readonly left: Expression
      readonly right: Expression
    }

export type Callable = 'redis.call' | 'redis.pcall' | 'tonumber' | 'tostring'

export type Statement =
  | { readonly type: 'set'; readonly slots: readonly number[]; readonly values: readonly Expression[] }
  | { readonly type: 'call'; readonly call: Expression }
  | {
      readonly type: 'if'
      readonly condition: Expression
      readonly whenTrue: Block
      readonly otherwise: Block
    }
  /** An `ipairs` loop. `at` and `one` are the variable slots for the index and the element. */
  | {
      readonly type: 'each'
      readonly at: number
      readonly one: number
      readonly list: Expression
      readonly body: Block
    }
  | {
      readonly type: 'count'
      readonly slot: number
      readonly from: Expression
      readonly to: Expression
      readonly body: Block
    }
  | { readonly type: 'block'; readonly body: Block }
  | { readonly type: 'return'; readonly value: Expression }

export type Block = readonly Statement[]

/** A parsed script. */
export interface Script {
  readonly body: Block
  /** The number of local variables in the script. */
  readonly slots: number
}

/** The maximum script size. A longer script would be unlikely to stay within the supported subset of Lua anyway. */
const SCRIPT_BYTES_MAX = 16_384
/** The maximum nesting depth of expressions and blocks. */
const DEPTH_MAX = 64

/** A higher number binds more tightly. */
const PRECEDENCE: Readonly<Record<string, number>> = Object.fromEntries(
  [['or'], ['and'], ['<', '>', '<=', '>=', '~=', '=='], ['..'], ['+', '-'], ['*', '/', '%']].flatMap(
    (operators, index) => operators.map((operator) => [operator, index + 1] as const),
  ),
)
const UNARY_PRECEDENCE = 7
const CONSTANTS: Readonly<Record<string, boolean | null>> = { nil: null, true: true, false: false }
const nil: Expression = { type: 'constant', value: null }

/** @throws CommandError */
export function parseScript(text: Buffer): Script {
  if (text.length > SCRIPT_BYTES_MAX) return unsupportedLua(`script longer than ${SCRIPT_BYTES_MAX} bytes`, 1)
  return new LuaParser(tokenize(text.toString('latin1'))).script()
}

class LuaParser {
  readonly #tokens: readonly Token[]
  #at = 0
  /** The variables in scope, with the most recently declared last. */
  #variables: { readonly name: string; readonly slot: number }[] = []
  #slots = 0
  #depth = 0

  constructor(tokens: readonly Token[]) {
    this.#tokens = tokens
  }

  script(): Script {
    const body = this.#block()
    if (this.#next.type !== 'end') this.#refuse()
    return { body, slots: this.#slots }
  }

  get #next(): Token {
    return this.#tokens[this.#at] ?? { type: 'end', text: 'unexpected end of script', line: 0 }
  }

  #refuse(): never {
    return unsupportedLua(this.#next.text, this.#next.line)
  }

  /** Consumes the next token if it is this operator or keyword. */
  #accept(operator: string): boolean {
    const { type, text } = this.#next
    if (type !== 'sign' || text !== operator) return false
    this.#at += 1
    return true
  }

  #expect(...operators: readonly string[]): void {
    for (const operator of operators) if (!this.#accept(operator)) this.#refuse()
  }

  #name(): string {
    const { type, text } = this.#next
    if (type !== 'name') this.#refuse()
    this.#at += 1
    return text
  }

  #nested<Part>(read: () => Part): Part {
    this.#depth += 1
    if (this.#depth > DEPTH_MAX) this.#refuse()
    const part = read()
    this.#depth -= 1
    return part
  }

  #declare(name: string): number {
    const slot = this.#slots
    this.#slots += 1
    this.#variables.push({ name, slot })
    return slot
  }

  /** Parses statements in a new variable scope, up to the keyword that ends the block. */
  #block(declare: () => void = () => undefined): Block {
    return this.#nested(() => {
      const outer = this.#variables
      this.#variables = [...outer]
      declare()
      const statements: Statement[] = []
      while (!this.#endsBlock) {
        const statement = this.#statement()
        statements.push(statement)
        this.#accept(';')
        // `return` must be the last statement in its block.
        if (statement.type === 'return' && !this.#endsBlock) this.#refuse()
      }
      this.#variables = outer
      return statements
    })
  }

  get #endsBlock(): boolean {
    const { type, text } = this.#next
    return type === 'end' || (type === 'sign' && ['end', 'else', 'elseif'].includes(text))
  }

  #statement(): Statement {
    if (this.#accept('local')) return this.#local()
    if (this.#accept('if')) return this.#if()
    if (this.#accept('for')) return this.#for()
    if (this.#accept('return'))
      return { type: 'return', value: this.#endsBlock || this.#next.text === ';' ? nil : this.#expression() }
    if (this.#accept('do')) {
      const body = this.#block()
      this.#expect('end')
      return { type: 'block', body }
    }
    const begin = this.#prefixed(this.#name())
    if (begin.type === 'call' && begin.name.startsWith('redis.')) return { type: 'call', call: begin }
    if (begin.type !== 'variable') this.#refuse()
    this.#expect('=')
    return { type: 'set', slots: [begin.slot], values: [this.#expression()] }
  }

  #local(): Statement {
    const names = [this.#name()]
    while (this.#accept(',')) names.push(this.#name())
    const values = this.#accept('=') ? this.#expressions() : []
    if (values.length > names.length) this.#refuse()
    // Declare the variables only now, because they are not in scope in their own initializers.
    return { type: 'set', slots: names.map((name) => this.#declare(name)), values }
  }

  #if(): Statement {
    const condition = this.#expression()
    this.#expect('then')
    const whenTrue = this.#block()
    if (this.#accept('elseif'))
      return { type: 'if', condition, whenTrue, otherwise: [this.#nested(() => this.#if())] }
    const otherwise = this.#accept('else') ? this.#block() : []
    this.#expect('end')
    return { type: 'if', condition, whenTrue, otherwise }
  }

  #for(): Statement {
    const name = this.#name()
    let [at, one] = [0, 0]
    if (this.#accept('=')) {
      const from = this.#expression()
      this.#expect(',')
      const to = this.#expression()
      this.#expect('do')
      const body = this.#block(() => (at = this.#declare(name)))
      this.#expect('end')
      return { type: 'count', slot: at, from, to, body }
    }
    this.#expect(',')
    const second = this.#name()
    this.#expect('in')
    if (this.#isKnown('ipairs') || this.#name() !== 'ipairs') this.#refuse()
    this.#expect('(')
    const list = this.#expression()
    this.#expect(')', 'do')
    const body = this.#block(() => {
      at = this.#declare(name)
      one = this.#declare(second)
    })
    this.#expect('end')
    return { type: 'each', at, one, list, body }
  }

  #expressions(): Expression[] {
    const all = [this.#expression()]
    while (this.#accept(',')) all.push(this.#expression())
    return all
  }

  /** Parses an expression, consuming only operators that bind more tightly than `precedence`. */
  #expression(precedence = 0): Expression {
    return this.#nested(() => {
      let left = this.#operand()
      for (;;) {
        const { type, text: operator } = this.#next
        const own = type === 'sign' && Object.hasOwn(PRECEDENCE, operator) ? (PRECEDENCE[operator] ?? 0) : 0
        if (own <= precedence) return left
        this.#at += 1
        // `..` is right-associative; all other operators are left-associative.
        left = { type: 'binary', operator, left, right: this.#expression(operator === '..' ? own - 1 : own) }
      }
    })
  }

  #operand(): Expression {
    const { type, text } = this.#next
    if (type === 'name') return this.#prefixed(this.#name())
    if (type === 'end') return this.#refuse()
    this.#at += 1
    if (type === 'text') return { type: 'constant', value: text }
    if (type === 'number') return { type: 'constant', value: Number(text) }
    if (Object.hasOwn(CONSTANTS, text)) return { type: 'constant', value: CONSTANTS[text] ?? null }
    if (text === '{') return this.#list()
    if (['not', '#', '-'].includes(text))
      return { type: 'unary', operator: text, of: this.#expression(UNARY_PRECEDENCE) }
    this.#at -= 1
    this.#expect('(')
    const inner = this.#expression()
    this.#expect(')')
    return this.#indexSuffixes(inner)
  }

  #list(): Expression {
    const items: Expression[] = []
    while (!this.#accept('}')) {
      // `{ name = value }` is not supported, because a reply cannot represent named fields.
      if (this.#next.type === 'name' && this.#tokens[this.#at + 1]?.text === '=') this.#refuse()
      items.push(this.#expression())
      if (!this.#accept(',')) {
        this.#expect('}')
        break
      }
    }
    return { type: 'list', items }
  }

  #isKnown(name: string): boolean {
    return this.#variables.some((one) => one.name === name)
  }

  /** Parses an expression that starts with a name. Local variables shadow built-ins such as KEYS and `redis`. */
  #prefixed(name: string): Expression {
    const slot = this.#variables.findLast((one) => one.name === name)?.slot
    if (slot !== undefined) return this.#indexSuffixes({ type: 'variable', slot })
    if (name === 'KEYS' || name === 'ARGV') return this.#indexSuffixes({ type: 'given', name })
    if (name === 'tonumber' || name === 'tostring') return this.#call(name)
    if (name === 'redis' && this.#accept('.')) {
      const part = this.#name()
      if (part === 'call' || part === 'pcall') return this.#call(`redis.${part}`)
    }
    this.#at -= 1
    return this.#refuse()
  }

  #call(name: Callable): Expression {
    this.#expect('(')
    const args = this.#next.text === ')' && this.#next.type === 'sign' ? [] : this.#expressions()
    // The optional base argument of `tonumber` is not supported.
    if (!name.startsWith('redis.') && args.length !== 1) this.#refuse()
    this.#expect(')')
    return this.#indexSuffixes({ type: 'call', name, args })
  }

  #indexSuffixes(of: Expression): Expression {
    let whole = of
    while (this.#accept('[')) {
      whole = { type: 'part', of: whole, at: this.#expression() }
      this.#expect(']')
    }
    return whole
  }
}
