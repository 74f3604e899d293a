// Draws the calls on collections, for programs.ts. To add a call, add it here and to collection-model.ts.
import * as fc from 'fast-check'
import { merged, object, of, operationFields, sometimes, ttl, weighted, yes } from './arbitraries.ts'
import { COLLECTION_TYPES, type CollectionCall, type CollectionType, KEYS } from './program.ts'

type Drawn = fc.Arbitrary<object>
type Argument = fc.Arbitrary<unknown>
/** The options are those that the call has beside the ones of every operation. */
type Row = [weight: number, method: string, args: Argument[], options?: Drawn]

const [X = '', Y = '', OTHER = ''] = KEYS
const name = of('m', 'm', 'n', 'o')
const score = of(1, 2, 2, 3.5, -1)
const by = of(1, 2)
const start = of(0, 0, 1, -2)
const stop = of(-1, -1, 0, 1, -2)
const batchOf = (...parts: Argument[]): Argument =>
  fc.array(parts.length === 1 ? parts[0] : fc.tuple(...parts), { maxLength: 3 })
const reverse = sometimes(2, yes)

/** The first row adds to the collection, and the second shows all of it. */
const rowsOf = (value: Argument): Record<CollectionType, [Row, Row, ...Row[]]> => ({
  sortedSet: [
    [3, 'addMany', [batchOf(name, score)]],
    [2, 'iterate', []],
    [3, 'add', [name, score]],
    [3, 'incr', [name, by]],
    [2, 'del', [name]],
    [1, 'score', [name]],
    [2, 'rank', [name], object({ reverse })],
    [2, 'range', [start, stop], object({ reverse })],
    [2, 'rangeByScore', [of(-1, 2), of(2, 9)], object({ reverse, limit: sometimes(2, by) })],
  ],
  list: [
    [3, 'pushMany', [batchOf(value)]],
    [2, 'iterate', []],
    [4, 'push', [value]],
    [2, 'unshift', [value]],
    [2, 'shift', []],
    [2, 'pop', []],
    [1, 'del', [value]],
    [3, 'range', [start, stop]],
    [2, 'trim', [start, stop]],
  ],
  hash: [
    [3, 'setMany', [batchOf(name, value)]],
    [2, 'iterate', []],
    [3, 'set', [name, value]],
    [3, 'incr', [name, by]],
    [2, 'del', [name]],
    [2, 'get', [name]],
    [1, 'getMany', [batchOf(name)]],
    [2, 'getAll', []],
    [1, 'has', [name]],
  ],
  stringSet: [
    [3, 'addMany', [batchOf(name)]],
    [2, 'iterate', []],
    [4, 'add', [name]],
    [3, 'del', [name]],
    [2, 'has', [name]],
    [2, 'getAll', []],
  ],
})
const commonRows: Row[] = [
  [1, 'size', []],
  [1, 'clear', []],
]

/** `pick` chooses among the type's rows. The codec `text` stores strings that are JSON, and strings that are not. */
function callsOn(type: CollectionType, pick = (rows: Row[]): Row[] => [...rows, ...commonRows]): Drawn {
  const withCodec = (codec: string | undefined, value: Argument): Drawn =>
    weighted(
      ...pick(rowsOf(value)[type]).map(([weight, method, args, options = of({})]): [number, Drawn] => [
        weight,
        merged(
          of({ type, codec, method }),
          object({ ttl: sometimes(5, ttl), args: fc.tuple(...args), options }),
        ),
      ]),
    )
  const json = withCodec(undefined, of<unknown[]>(10, 20, 30, 'p', 'q'))
  return type === 'list' || type === 'hash'
    ? weighted([7, json], [1, withCodec('text', of('40', 'r'))])
    : json
}

const redisValue = of<unknown[]>(60, 70, '"s"', 'text')
const redisRows: Record<CollectionType, [command: string, ...args: Argument[]][]> = {
  sortedSet: [
    ['ZADD', score, name],
    ['ZINCRBY', by, name],
    ['ZSCORE', name],
  ],
  list: [['RPUSH', redisValue], ['LPOP'], ['LRANGE', start, stop]],
  hash: [
    ['HSET', name, redisValue],
    ['HGET', name],
  ],
  stringSet: [['SADD', name], ['SMEMBERS']],
}

const oneKey = of([X], [X], [X], [X], [X], [X], [Y], [Y], [OTHER])

/** An iteration takes no options. */
const direct = (on: Drawn, keys: Argument, given: fc.Arbitrary<object | undefined> = of({})): Drawn =>
  fc.tuple(on as fc.Arbitrary<CollectionCall>, keys, given).map(([drawn, drawnKeys, options]) => ({
    method: `${drawn.type}.${drawn.method}`,
    keys: drawnKeys,
    on: drawn,
    options: drawn.method === 'iterate' ? {} : { ...options },
  }))

export interface CollectionCalls {
  /** Any call of a client. */
  readonly call: Drawn
  /** These calls use the key on which most calls meet. */
  readonly callAtX: Drawn
  readonly fillX: Drawn
  readonly showX: Drawn
  readonly redisCall: Drawn
  /** A call inside a transaction's function. */
  readonly inTransaction: Drawn
}

/** Most calls use the given type, because the others would only be refused. */
export function collectionCalls(type: CollectionType): CollectionCalls {
  const on = weighted([12, callsOn(type)], [1, fc.oneof(...COLLECTION_TYPES.map((other) => callsOn(other)))])
  const atX = (row: number): Drawn =>
    direct(
      callsOn(type, (rows) => rows.slice(row, row + 1)),
      of([X]),
    )
  const commands = redisRows[type].map(([command, ...args]) =>
    object({ method: of(command), keys: oneKey, operand: fc.tuple(...args), options: of({}) }),
  )
  return {
    call: direct(on, oneKey, sometimes(4, object(operationFields))),
    callAtX: direct(on, of([X])),
    fillX: atX(0),
    showX: atX(1),
    redisCall: fc.oneof(...commands),
    inTransaction: object({ op: of('on'), key: of(X, X, Y), on }),
  }
}
