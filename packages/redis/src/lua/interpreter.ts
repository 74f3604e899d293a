// Executes a parsed Lua script. Lua strings are represented with one character per byte, and a nil reply from Redis becomes false.
import { ErrorReply, NULL_ARRAY, type Reply, REPLY_BYTES_MAX, StatusReply } from '../protocol/reply.ts'
import type { TimeSlice } from '../dispatch/time-slice.ts'
import { ScriptBudget, fail } from './budget.ts'
import type { Block, Callable, Expression, Script, Statement } from './parser.ts'

type Value = string | number | boolean | null | StatusReply | List
interface List {
  readonly parts: readonly Value[]
  /** The number of elements before the first nil. */
  readonly length: number
}

export interface ScriptInvocation {
  readonly keys: readonly Buffer[]
  readonly args: readonly Buffer[]
  /** Executes a Redis command that the script calls. */
  readonly call: (command: readonly Buffer[]) => Promise<Reply>
  readonly slice: TimeSlice
  /** The run throws `AllowanceExceeded` after using this many bytes. By default only the hard limit applies. */
  readonly allowanceBytes?: number | undefined
}

/**
 * The maximum number of values and nesting depth of a reply. A table can contain another table twice, so 30 statements could produce a
 * billion values.
 */
const REPLY_VALUES_MAX = 100_000
const REPLY_DEPTH_MAX = 128
/** The memory overhead of a value, excluding its string content. */
const VALUE_BYTES = 32
/**
 * After this many operations, a script checks whether it must yield to the event loop. The check's `await` also unwinds the call stack,
 * which a long expression like `1 + 1 + ...` would otherwise overflow.
 */
const OPERATIONS_PER_CHECK = 256
/** Lua formats numbers of at least this magnitude in exponent notation. */
const TEXT_MAX = 1e14
/** Matches the strings that Lua converts to numbers, except hexadecimal, which the supported scripts do not need. */
const NUMBER = /^[ \t-\r]*[-+]?(?:\d+(?:\.\d*)?|\.\d+)(?:[eE][-+]?\d+)?[ \t-\r]*$/

/**
 * Resolves with the script's reply.
 * @throws CommandError
 */
export async function runScript(script: Script, run: ScriptInvocation): Promise<Reply> {
  await run.slice.yieldIfOver()
  const budget = new ScriptBudget(run.allowanceBytes)
  const value = (await new LuaInterpreter(script, run, budget).run(script.body)) ?? null
  budget.use(replyBytesOf(value))
  return replyOf(value)
}

class LuaInterpreter {
  readonly #variables: Value[]
  readonly #lists: Readonly<Record<'KEYS' | 'ARGV', List>>
  readonly #call: ScriptInvocation['call']
  readonly #slice: TimeSlice
  readonly #budget: ScriptBudget

  constructor({ slots }: Script, { keys, args, call, slice }: ScriptInvocation, budget: ScriptBudget) {
    this.#variables = Array.from({ length: slots }, () => null)
    this.#lists = { KEYS: listOf(keys.map(stringOf)), ARGV: listOf(args.map(stringOf)) }
    this.#call = call
    this.#slice = slice
    this.#budget = budget
  }

  /** Resolves with the value of a `return` statement, or with undefined if the block ends without returning. */
  async run(block: Block): Promise<Value | undefined> {
    for (const step of block) {
      this.#budget.step()
      const returned = await this.#do(step)
      if (returned !== undefined) return returned
    }
    return undefined
  }

  async #do(step: Statement): Promise<Value | undefined> {
    switch (step.type) {
      case 'return':
        return this.#value(step.value)
      case 'if':
        return this.run(isTruthy(await this.#value(step.condition)) ? step.whenTrue : step.otherwise)
      case 'block':
        return this.run(step.body)
      case 'each':
        return this.#repeat(step, listIn(await this.#value(step.list)))
      case 'count': {
        const [from, to] = [await this.#value(step.from), await this.#value(step.to)]
        return this.#count(step, numberIn(this.#read(from)), numberIn(this.#read(to)))
      }
      case 'call':
        await this.#value(step.call)
        return undefined
      case 'set': {
        const values = await this.#values(step.values)
        for (const [at, slot] of step.slots.entries()) {
          if (at >= values.length) this.#budget.operation()
          this.#variables[slot] = values[at] ?? null
        }
        return undefined
      }
    }
  }

  async #repeat(
    { at, one, body }: Statement & { type: 'each' },
    { parts, length }: List,
  ): Promise<Value | undefined> {
    for (let index = 0; index < length; index += 1) {
      this.#variables[at] = index + 1
      this.#variables[one] = parts[index] ?? null
      if (body.length === 0) this.#budget.step()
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
      // Charge a step per iteration, because the body may be empty.
      this.#budget.step()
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
    if (this.#budget.operation() % OPERATIONS_PER_CHECK === 0) await this.#slice.yieldIfOver()
    switch (expression.type) {
      case 'constant':
        return expression.value
      case 'variable':
        return this.#variables[expression.slot] ?? null
      case 'given':
        return this.#lists[expression.name]
      case 'list':
        this.#budget.use((1 + expression.items.length) * VALUE_BYTES)
        return listOf(await this.#values(expression.items))
      case 'part': {
        const of = await this.#value(expression.of)
        return indexInto(of, await this.#value(expression.at))
      }
      case 'call':
        return this.#callFunction(expression.name, await this.#values(expression.args))
      case 'unary': {
        const of = await this.#value(expression.of)
        return unary(expression.operator, expression.operator === '-' ? this.#read(of) : of)
      }
      case 'binary': {
        const { operator, left, right } = expression
        const first = await this.#value(left)
        if (operator === 'and' || operator === 'or')
          return isTruthy(first) === (operator === 'or') ? first : this.#value(right)
        const second = await this.#value(right)
        return operator === '..'
          ? this.#concat(first, second)
          : binary(operator, this.#read(first), this.#read(second))
      }
    }
  }

  /** Charges the budget for a string that is about to be read. */
  #read(value: Value): Value {
    if (typeof value === 'string') this.#budget.use(value.length)
    return value
  }

  /** V8 flattens concatenated strings lazily, so their bytes are charged only when they are read. */
  #concat(left: Value, right: Value): string {
    const [one, other] = [textIn(left), textIn(right)]
    this.#budget.use(VALUE_BYTES)
    if (one.length + other.length > REPLY_BYTES_MAX) fail(`a string is longer than ${REPLY_BYTES_MAX} bytes`)
    return one + other
  }

  async #callFunction(name: Callable, args: readonly Value[]): Promise<Value> {
    const [value = null] = args
    if (name === 'tostring') return typeof value === 'boolean' ? String(value) : textIn(value)
    if (name === 'tonumber') {
      if (typeof value === 'number') return value
      this.#read(value)
      return typeof value === 'string' && NUMBER.test(value) ? Number(value) : null
    }
    const reply = await this.#call(args.map((one) => Buffer.from(textIn(this.#read(one)), 'latin1')))
    // Unlike in Redis, an error aborts the script even in `pcall`. Continuing would commit the earlier writes and hide the error.
    if (reply instanceof ErrorReply) return fail(reply.text)
    return this.#valueOf(reply)
  }

  #valueOf(reply: Reply): Value {
    this.#budget.use(VALUE_BYTES + (Buffer.isBuffer(reply) ? reply.length : 0))
    if (reply === null || reply === NULL_ARRAY) return false
    if (Buffer.isBuffer(reply)) return stringOf(reply)
    if (typeof reply === 'string') return stringOf(Buffer.from(reply))
    if (typeof reply === 'number' || reply instanceof StatusReply) return reply
    return Array.isArray(reply)
      ? listOf((reply as readonly Reply[]).map((part) => this.#valueOf(part)))
      : fail('a command returned a reply that cannot be converted to a Lua value')
  }
}

const stringOf = (text: Buffer): string => text.toString('latin1')

function listOf(parts: readonly Value[]): List {
  const end = parts.indexOf(null)
  return { parts, length: end === -1 ? parts.length : end }
}

const isTruthy = (value: Value): boolean => value !== null && value !== false

const isList = (value: Value): value is List =>
  typeof value === 'object' && value !== null && 'parts' in value

const listIn = (value: Value): List => (isList(value) ? value : fail('expected a table'))

function indexInto(of: Value, at: Value): Value {
  if (of instanceof StatusReply) return at === 'ok' ? of.text : null
  const { parts } = listIn(of)
  return typeof at === 'number' ? (parts[at - 1] ?? null) : null
}

function numberIn(value: Value): number {
  if (typeof value === 'number') return value
  return typeof value === 'string' && NUMBER.test(value) ? Number(value) : fail('expected a number')
}

/** Converts a value to a string. Fractional numbers are refused, because Lua does not round them the same way everywhere. */
function textIn(value: Value): string {
  if (typeof value === 'string') return value
  if (
    typeof value === 'number' &&
    Number.isInteger(value) &&
    Math.abs(value) < TEXT_MAX &&
    !Object.is(value, -0)
  )
    return String(value)
  return fail('expected a string or an integer')
}

function unary(operator: string, value: Value): Value {
  if (operator === 'not') return !isTruthy(value)
  if (operator === '-') return -numberIn(value)
  if (typeof value === 'string') return value.length
  const { parts, length } = listIn(value)
  // In Lua, the length of a table with holes is undefined.
  return length < parts.length ? fail('cannot get the length of a table that contains nil') : length
}

function binary(operator: string, left: Value, right: Value): Value {
  if (operator === '==') return left === right
  if (operator === '~=') return left !== right
  if (['<', '>', '<=', '>='].includes(operator)) {
    // Strings are refused because their order in Lua depends on the server's locale.
    if (typeof left !== 'number' || typeof right !== 'number')
      return fail('only numbers can be compared with <, <=, > or >=')
    return operator.startsWith('<')
      ? left < right || (operator === '<=' && left === right)
      : binary(operator.replace('>', '<'), right, left)
  }
  const [one, other] = [numberIn(left), numberIn(right)]
  if (operator === '+') return one + other
  if (operator === '-') return one - other
  if (operator === '*') return one * other
  return operator === '/' ? one / other : one - Math.floor(one / other) * other
}

/** Estimates the memory that the reply needs, and fails before building it if it exceeds the limits. */
function replyBytesOf(returned: Value): number {
  let [values, bytes] = [0, 0]
  const visit = (value: Value, depth: number): void => {
    values += 1
    if (values > REPLY_VALUES_MAX) fail(`its reply has more than ${REPLY_VALUES_MAX} values`)
    if (typeof value === 'string') bytes += value.length
    if (bytes > REPLY_BYTES_MAX) fail(`its reply has more than ${REPLY_BYTES_MAX} bytes`)
    if (!isList(value)) return
    if (depth > REPLY_DEPTH_MAX) fail(`its reply has more than ${REPLY_DEPTH_MAX} levels of nested tables`)
    for (let at = 0; at < value.length; at += 1) visit(value.parts[at] ?? null, depth + 1)
  }
  visit(returned, 1)
  return bytes + values * VALUE_BYTES
}

/** Converts a Lua value to a reply. Numbers are truncated to integers, and a list ends at its first nil. */
function replyOf(value: Value): Reply {
  if (value === null || value === false) return null
  if (value === true) return 1
  if (typeof value === 'string') return Buffer.from(value, 'latin1')
  if (typeof value === 'number')
    return Number.isFinite(value) ? Math.trunc(value) + 0 : fail('cannot return NaN or infinity')
  if (value instanceof StatusReply) return value
  return value.parts.slice(0, value.length).map(replyOf)
}
