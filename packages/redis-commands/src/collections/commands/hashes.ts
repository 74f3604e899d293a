// The commands of hashes.
import { MapReply, OK, PairsReply } from '@quorate/protocol'
import { notInteger, parseLong } from '../../arguments.ts'
import type { KeyCommands } from '../../command.ts'
import { CommandError } from '../../errors.ts'
import { addIntegers, formatDecimal, parseDecimal } from '../../arithmetic.ts'
import { type Handler, reading, writing } from '../command.ts'
import { RedisHash } from '../hash.ts'
import type { CollectionHost } from '../host.ts'
import { parseScore } from '../score.ts'
import { type Item, NO_BYTES } from '../../formats/page.ts'
import { packedDictionary, packedRange, packValue } from './packed-ranges.ts'
import { fieldsOf, refuse } from './parsing.ts'
import { parseSample, sample } from './sampling.ts'

const openHash = (host: CollectionHost, key: Buffer = NO_BYTES): RedisHash => RedisHash.open(host, key)

/** HSET and its relatives remove the deadlines of their fields, whereas an increment keeps them. */
function setFields(
  hash: RedisHash,
  fields: readonly Item[],
  event: 'hset' | 'hincrby' | 'hincrbyfloat' = 'hset',
): number {
  const added = hash.set(fields, event !== 'hset')
  hash.save(event)
  return added
}

function setAll(args: readonly Buffer[], host: CollectionHost, command: string): number {
  const fields = fieldsOf(args, 1, command)
  return setFields(openHash(host, args[0]), fields)
}

const incrementInteger: Handler = ([key, field = NO_BYTES, given = NO_BYTES], host) => {
  const increment = parseLong(given) ?? notInteger()
  const hash = openHash(host, key)
  const old = hash.get(field)
  const sum = addIntegers(
    increment,
    old === null ? 0n : (parseLong(old) ?? refuse('ERR hash value is not an integer')),
  )
  setFields(hash, [{ key: field, value: Buffer.from(String(sum)) }], 'hincrby')
  return sum
}

const isInfinite = (text: Buffer): boolean => Math.abs(parseScore(text) ?? 0) === Infinity

function storedDecimal(text: Buffer): bigint {
  try {
    return parseDecimal(text)
  } catch (error) {
    throw error instanceof CommandError && !isInfinite(text)
      ? new CommandError('ERR hash value is not a float')
      : error
  }
}

const incrementDecimal: Handler = ([key, field = NO_BYTES, given = NO_BYTES], host) => {
  if (isInfinite(given)) refuse('ERR value is NaN or Infinity')
  const increment = parseDecimal(given)
  const hash = openHash(host, key)
  const old = hash.get(field)
  const value = Buffer.from(formatDecimal(increment + (old === null ? 0n : storedDecimal(old))))
  host.charge(value.length / 8)
  setFields(hash, [{ key: field, value }], 'hincrbyfloat')
  return value
}

export const hashCommands: KeyCommands = {
  hset: writing(3, Infinity, (args, host) => setAll(args, host, 'hset')),
  hmset: writing(3, Infinity, (args, host) => {
    setAll(args, host, 'hmset')
    return OK
  }),
  hsetnx: writing(3, 3, ([key = NO_BYTES, field = NO_BYTES, value = NO_BYTES], host) => {
    const hash = openHash(host, key)
    if (hash.get(field) !== null) return 0
    host.noteClaim(key)
    return setFields(hash, [{ key: field, value }])
  }),
  hincrby: writing(3, 3, incrementInteger),
  hincrbyfloat: writing(3, 3, incrementDecimal),
  hdel: writing(2, Infinity, (args, host) => {
    const hash = openHash(host, args[0])
    const deleted = hash.delete(args.slice(1))
    if (deleted > 0) hash.save('hdel')
    else if (hash.isPurged) hash.save()
    return deleted
  }),
  hget: reading(2, 2, ([key, field = NO_BYTES], host) => openHash(host, key).get(field)),
  hmget: reading(2, Infinity, ([key, ...fields], host) => openHash(host, key).getAll(fields)),
  hexists: reading(2, 2, ([key, field = NO_BYTES], host) => Number(openHash(host, key).get(field) !== null)),
  hstrlen: reading(2, 2, ([key, field = NO_BYTES], host) => openHash(host, key).get(field)?.length ?? 0),
  hlen: reading(1, 1, ([key], host) => openHash(host, key).length),
  hkeys: reading(1, 1, ([key], host) => {
    const hash = openHash(host, key)
    const packed = hash.mayHaveExpired ? null : packedDictionary(host, hash.stored, 'array')
    return packed ?? hash.decodeAll(hash.stored.nameOf)
  }),
  hvals: reading(1, 1, ([key], host) => {
    const hash = openHash(host, key)
    const { collection, length } = hash.stored
    const packed = hash.mayHaveExpired ? null : packedRange(host, collection, [0, length], 'array', packValue)
    return packed ?? hash.decodeAll(({ value }) => value)
  }),
  hgetall: reading(1, 1, ([key], host) => {
    const hash = openHash(host, key)
    const packed = hash.mayHaveExpired ? null : packedDictionary(host, hash.stored, 'map')
    return packed ?? new MapReply(hash.decodeAll(hash.stored.entryOf))
  }),
  hrandfield: reading(1, Infinity, ([key, ...options], host) => {
    const { count, hasOption } = parseSample(options, 'WITHVALUES')
    const hash = openHash(host, key)
    const { collection, nameOf, entryOf } = hash.stored
    const expired = hash.expiredRanks()
    if (count === null) return sample(collection, 1, nameOf, expired)[0] ?? null
    return hasOption
      ? new PairsReply(sample(collection, count, entryOf, expired))
      : sample(collection, count, nameOf, expired)
  }),
}
