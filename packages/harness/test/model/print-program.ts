// Prints a run as the program that a user would have written, with each result as a comment.
import { inspect } from 'node:util'
import {
  type CollectionCall,
  isCollectionRead,
  PREFIX,
  type RecordedCall,
  TICK_MS,
  type TransactionCall,
} from './program.ts'
import { commandOf } from './redis-calls.ts'
import type { RunRecord } from './run-program.ts'
import type { Disagreement } from './search.ts'

const text = (value: unknown): string =>
  inspect(value, { breakLength: Infinity, depth: 4, compact: true })
    .replaceAll(/\b\w+: undefined,? /g, '')
    .replaceAll(', }', ' }')
    .replaceAll("'<large>'", "'x'.repeat(2 ** 21)")

export function printRun(
  { lines, calls }: RunRecord,
  hasNearCache: boolean,
  { call: failed, problem }: Disagreement,
): string {
  const gates = calls.filter((call) => lines.some((line) => 'resumes' in line && line.resumes === call))
  const printed = lines.map((line) => {
    if ('resumes' in line) return `gate${gates.indexOf(line.resumes) + 1}.resolve()`
    const source = sourceOf(line, gates.includes(line) ? `gate${gates.indexOf(line) + 1}` : null)
    const results = line.events.filter(({ name, value }) => value !== undefined || name !== 'left')
    const comment = results
      .map(({ name, value }) => (value === undefined ? name : `${name} ${text(value)}`))
      .join(', ')
    return `${line.isAwaited ? 'await' : 'void'} ${source}${line.client === 'clock' ? '' : `   // ${comment}`}${line === failed ? `\n// ^ ${problem}` : ''}`
  })
  return [
    ...(hasNearCache ? ["const a = await connect({ nearCacheBytes: 1e6, consistency: 'lease' })"] : []),
    ...gates.map((_, index) => `const gate${index + 1} = Promise.withResolvers()`),
    ...printed,
  ].join('\n')
}

function sourceOf(call: RecordedCall, gate: string | null): string {
  const { client, method, operand, options } = call
  if (client === 'clock') return `sleep(${TICK_MS})`
  if (client === 'cli') return `roundTrip(${text(method)}, ${text(operand)})`
  if (client === 'redis')
    return `${call.inDatabase ? 'redis' : 'redisCluster'}.call(${commandOf(call).map(text).join(', ')})`
  const store = client + (call.inDatabase ? '.database(0)' : '')
  const view =
    call.keyspace === undefined ? store : `${store}.keyspace(${text(PREFIX)}, ${text(call.keyspace)})`
  const own = (key: string): string => (call.keyspace === undefined ? key : key.slice(PREFIX.length))
  const keys = call.keys.map(own)
  if (call.on) return collectionSource(call.on, view, keys[0] ?? '', options)
  const { after, before } = options
  const shown = { ...options, ...(after && { after: own(after) }), ...(before && { before: own(before) }) }
  const given = Object.keys(options).length > 0 ? [optionsText(shown)] : []
  const callWith = (...args: string[]): string =>
    `${method === 'transaction' ? store : view}.${method}(${args.join(', ')})`
  const fn = call.fn === undefined ? [] : [functionOf(call, view, own, gate)]
  switch (method) {
    case 'getMany':
    case 'delMany':
      return callWith(text(keys), ...given)
    case 'setMany':
      return callWith(text(keys.map((key) => [key, operand])), ...given)
    case 'transact':
      return callWith(
        text((operand as { key: string }[]).map((one) => ({ ...one, key: own(one.key) }))),
        ...given,
      )
    case 'transaction':
      return callWith(...fn, ...given)
    case 'scan':
      return `Array.fromAsync(${callWith(text(own(PREFIX)), ...given)})`
    case 'watch':
      return `keepCopy(${callWith(text(keys.length > 0 ? { key: keys[0] } : { prefix: own(PREFIX) }), ...given)})`
    case 'lock':
      if (operand !== 'held') return callWith(text(keys[0]), ...given, ...fn)
      return `${callWith(text(keys[0]), ...given)}.then(${gate ? `(lock) => ${gate}.promise.then(() => lock.release())` : '(lock) => lock.release()'})`
    default:
      return callWith(...keys.map(text), ...(operand === undefined ? [] : [text(operand)]), ...fn, ...given)
  }
}

const optionsText = (options: object): string =>
  text(options)
    .replace("'aborted'", 'AbortSignal.abort()')
    .replace("'idle'", 'new AbortController().signal')
    .replace(/(observer|onUnreadable): true/, '$1() {}')

/** Without `options`, the call is part of a transaction. */
function collectionSource(
  { type, method, args, options: own, ...opening }: CollectionCall,
  view: string,
  key: string,
  options?: object,
): string {
  const unlessEmpty = (given: object): string[] => (Object.keys(given).length > 0 ? [optionsText(given)] : [])
  const opened = `${view}.${type}(${[text(key), ...unlessEmpty(opening)].join(', ')})`
  const collection = options === undefined ? `tx.on(${opened})` : opened
  if (method === 'iterate') return `Array.fromAsync(${collection})`
  return `${collection}.${method}(${[...args.map(text), ...unlessEmpty({ ...own, ...options })].join(', ')})`
}

function functionOf(
  { method, keyspace, fn = {} }: RecordedCall,
  view: string,
  own: (key: string) => string,
  gate: string | null,
): string {
  const inTransaction = ({ op, key, value, on, ...rest }: TransactionCall): string => {
    if (on) return `${isCollectionRead(on) ? 'await ' : ''}${collectionSource(on, view, own(key))}`
    const operands =
      op === 'touch'
        ? [rest.ttl]
        : [op === 'incr' ? 1 : value, Object.keys(rest).length > 0 ? rest : undefined]
    const args = [own(key), ...operands].filter((one) => one !== undefined).map(text)
    if (op === 'plainSet') return `await ${view}.set(${args.join(', ')})`
    return `${/get|incr/.test(op) ? 'await ' : ''}tx.${op}(${[...(keyspace ? [view] : []), ...args].join(', ')})`
  }
  const statements = [
    ...(fn.tag === undefined ? [] : [`tag(${text(fn.tag)})`]),
    ...(fn.setTtl === undefined ? [] : [`setTtl(${fn.setTtl})`]),
    ...(fn.gets === undefined ? [] : [`await ${view}.get(${text(own(fn.gets))})`]),
    ...(fn.calls ?? []).map(inTransaction),
    ...(gate === null ? [] : [`await ${gate}.promise`]),
    ...(fn.throws ? ['throw new Error()'] : fn.returns === undefined ? [] : [`return ${text(fn.returns)}`]),
  ]
  const parameter =
    method === 'transaction' ? 'tx' : fn.tag ? '{ tag }' : fn.setTtl === undefined ? '' : '{ setTtl }'
  return `async (${parameter}) => { ${statements.join('; ')} }`
}
