// Carries a script out with the values of Lua: a text has a character for each byte, and what Redis does not find is false.
import { Refused } from '../commands/read-argument.ts'
import { Failure, NO_LIST, type Reply, Status } from '../protocol/reply.ts'
import type { Block, Callable, Expression, Script, Statement } from './syntax.ts'

type Value = string | number | boolean | null | Status | List
interface List {
  readonly parts: readonly Value[]
}

export interface Run {
  readonly keys: readonly Buffer[]
  readonly given: readonly Buffer[]
  /** Carries out a command of the script. */
  readonly call: (command: readonly Buffer[]) => Promise<Reply>
}

/** Steps that one run may take: the node does nothing else meanwhile. A transaction has up to 1,000 keys. */
const STEPS_MAX = 10_000
/** From here on Lua writes a number as a text with an exponent. */
const TEXT_MAX = 1e14
/** Matches the texts that Lua reads as numbers, except for digits to the base 16, which scripts about keys do not have. */
const NUMBER = /^[ \t-\r]*[-+]?(?:\d+\.?\d*|\.\d+)(?:[eE][-+]?\d+)?[ \t-\r]*$/

const fail = (reason: string): never => {
  throw new Refused(`ERR the script failed and nothing was done: ${reason}`)
}

/** Resolves with the answer of the script. @throws Refused */
export async function runScript(script: Script, run: Run): Promise<Reply> {
  return replyOf((await new Machine(script, run).run(script.body)) ?? null)
}

class Machine {
  readonly #variables: Value[]
  readonly #lists: Readonly<Record<'KEYS' | 'ARGV', List>>
  readonly #call: Run['call']
  #steps = 0

  constructor({ slots }: Script, { keys, given, call }: Run) {
    this.#variables = Array.from({ length: slots }, () => null)
    this.#lists = { KEYS: listOf(keys), ARGV: listOf(given) }
    this.#call = call
  }

  /** Resolves with what was returned; with undefined if the block came to its end. */
  async run(block: Block): Promise<Value | undefined> {
    for (const step of block) {
      this.#step()
      const returned = await this.#do(step)
      if (returned !== undefined) return returned
    }
    return undefined
  }

  #step(): void {
    this.#steps += 1
    if (this.#steps > STEPS_MAX) fail(`it takes more than ${STEPS_MAX} steps`)
  }

  async #do(step: Statement): Promise<Value | undefined> {
    switch (step.type) {
      case 'return':
        return this.#value(step.value)
      case 'if':
        return this.run(isTrue(await this.#value(step.condition)) ? step.whenTrue : step.otherwise)
      case 'block':
        return this.run(step.body)
      case 'each': {
        const { parts } = listIn(await this.#value(step.list))
        const end = parts.indexOf(null)
        return this.#repeat(step, end === -1 ? parts : parts.slice(0, end))
      }
      case 'count': {
        const [from, to] = [await this.#value(step.from), await this.#value(step.to)].map(numberIn)
        return this.#count(step, from ?? 0, to ?? 0)
      }
      case 'call':
        await this.#value(step.call)
        return undefined
      case 'set': {
        const values = await this.#values(step.values)
        for (const [at, slot] of step.slots.entries()) this.#variables[slot] = values[at] ?? null
        return undefined
      }
    }
  }

  async #repeat(
    { at, one, body }: Statement & { type: 'each' },
    parts: readonly Value[],
  ): Promise<Value | undefined> {
    for (const [index, part] of parts.entries()) {
      this.#variables[at] = index + 1
      this.#variables[one] = part
      const returned = await this.run(body)
      if (returned !== undefined) return returned
    }
    return undefined
  }

  async #count(
    { slot, body }: Statement & { type: 'count' },
    from: number,
    to: number,
  ): Promise<Value | undefined> {
    for (let count = from; count <= to; count += 1) {
      this.#variables[slot] = count
      // The body may have no steps of its own.
      this.#step()
      const returned = await this.run(body)
      if (returned !== undefined) return returned
    }
    return undefined
  }

  async #values(expressions: readonly Expression[]): Promise<Value[]> {
    const values: Value[] = []
    for (const one of expressions) values.push(await this.#value(one))
    return values
  }

  async #value(expression: Expression): Promise<Value> {
    switch (expression.type) {
      case 'constant':
        return expression.value
      case 'variable':
        return this.#variables[expression.slot] ?? null
      case 'given':
        return this.#lists[expression.name]
      case 'list':
        return { parts: await this.#values(expression.parts) }
      case 'part': {
        const of = await this.#value(expression.of)
        return partOf(of, await this.#value(expression.at))
      }
      case 'call':
        return this.#called(expression.name, await this.#values(expression.given))
      case 'unary':
        return unary(expression.sign, await this.#value(expression.of))
      case 'binary': {
        const { sign, left, right } = expression
        const first = await this.#value(left)
        if (sign === 'and' || sign === 'or')
          return isTrue(first) === (sign === 'or') ? first : this.#value(right)
        return binary(sign, first, await this.#value(right))
      }
    }
  }

  async #called(name: Callable, given: readonly Value[]): Promise<Value> {
    const [value = null] = given
    if (name === 'tostring') return typeof value === 'boolean' ? String(value) : textIn(value)
    if (name === 'tonumber') {
      if (typeof value === 'number') return value
      return typeof value === 'string' && NUMBER.test(value) ? Number(value) : null
    }
    const reply = await this.#call(given.map((one) => Buffer.from(textIn(one), 'latin1')))
    // Redis would go on after a `pcall`. What was done so far would stay then, and nobody would hear of the error.
    if (reply instanceof Failure) return fail(reply.text)
    return valueOf(reply)
  }
}

const listOf = (texts: readonly Buffer[]): List => ({ parts: texts.map((text) => text.toString('latin1')) })

const isTrue = (value: Value): boolean => value !== null && value !== false

const isList = (value: Value): value is List =>
  typeof value === 'object' && value !== null && 'parts' in value

const listIn = (value: Value): List => (isList(value) ? value : fail('there is no list'))

function partOf(of: Value, at: Value): Value {
  if (of instanceof Status) return at === 'ok' ? of.text : null
  const { parts } = listIn(of)
  return typeof at === 'number' ? (parts[at - 1] ?? null) : null
}

function numberIn(value: Value): number {
  if (typeof value === 'number') return value
  return typeof value === 'string' && NUMBER.test(value) ? Number(value) : fail('there is no number')
}

/** Returns the text that a number becomes. Those with a point are refused: Lua rounds them differently here and there. */
function textIn(value: Value): string {
  if (typeof value === 'string') return value
  if (
    typeof value === 'number' &&
    Number.isInteger(value) &&
    Math.abs(value) < TEXT_MAX &&
    !Object.is(value, -0)
  )
    return String(value)
  return fail('a text or a whole number is missing')
}

function unary(sign: string, value: Value): Value {
  if (sign === 'not') return !isTrue(value)
  if (sign === '-') return -numberIn(value)
  if (typeof value === 'string') return value.length
  const { parts } = listIn(value)
  // Lua does not say where a list with gaps ends.
  return parts.includes(null) ? fail('a list has gaps') : parts.length
}

function binary(sign: string, left: Value, right: Value): Value {
  if (sign === '==') return left === right
  if (sign === '~=') return left !== right
  if (sign === '..') return textIn(left) + textIn(right)
  if (['<', '>', '<=', '>='].includes(sign)) {
    // The order of texts depends on the language of the server.
    if (typeof left !== 'number' || typeof right !== 'number') return fail('only numbers have an order')
    return sign.startsWith('<')
      ? left < right || (sign === '<=' && left === right)
      : binary(sign.replace('>', '<'), right, left)
  }
  const [one, other] = [numberIn(left), numberIn(right)]
  if (sign === '+') return one + other
  if (sign === '-') return one - other
  if (sign === '*') return one * other
  return sign === '/' ? one / other : one - Math.floor(one / other) * other
}

function valueOf(reply: Reply): Value {
  if (reply === null || reply === NO_LIST) return false
  if (Buffer.isBuffer(reply)) return reply.toString('latin1')
  if (typeof reply === 'string') return Buffer.from(reply).toString('latin1')
  if (typeof reply === 'number' || reply instanceof Status) return reply
  return Array.isArray(reply)
    ? { parts: (reply as readonly Reply[]).map(valueOf) }
    : fail('a command answered what Lua does not know')
}

/** A number loses what is behind its point, and a list ends in front of the first thing that is missing. */
function replyOf(value: Value): Reply {
  if (value === null || value === false) return null
  if (value === true) return 1
  if (typeof value === 'string') return Buffer.from(value, 'latin1')
  if (typeof value === 'number')
    return Number.isFinite(value) ? Math.trunc(value) + 0 : fail('the answer is no number')
  if (value instanceof Status) return value
  const end = value.parts.indexOf(null)
  return (end === -1 ? value.parts : value.parts.slice(0, end)).map(replyOf)
}
