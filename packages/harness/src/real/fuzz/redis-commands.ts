// Generates Redis commands from their signatures. Arguments are mostly of the right kind, so that they get past the first checks.
import { MIB } from './caps.ts'
import type { FuzzRandom } from './fuzz-random.ts'

/** A command name and its arguments, as binary (latin1) strings with one character per byte. */
export type Command = readonly string[]

/** Slightly above the sizes from which the Redis port treats an argument and a command as large. */
export const ARGUMENT_BYTES_MAX: number = MIB + 1
const COMMAND_BYTES_MAX = 4 * MIB + 64
/** The approximate size of a short argument, including its RESP framing. */
const SHORT_ARGUMENT_BYTES = 10
/**
 * Each argument is charged this many extra bytes of the input's budget, because every key costs CPU time and the cap covers the whole
 * input.
 */
export const ARGUMENT_COST_BYTES = 100

const TTL_OPTIONS = 'EX number|PX number|EXAT number|PXAT number'

/**
 * Each row lists command names, their fixed arguments, and argument groups that may repeat any number of times. `|` separates alternatives.
 */
const SIGNATURES: readonly (readonly [names: string, fixed: string, repeated?: string])[] = [
  ['get getdel strlen incr decr ttl pttl expiretime pexpiretime persist type', 'key'],
  ['mget del unlink exists touch watch', 'key', 'key'],
  ['set', 'key text', `NX|XX|GET|KEEPTTL|IFEQ text|${TTL_OPTIONS}`],
  ['setnx getset append delifeq', 'key text'],
  ['setex psetex setrange', 'key number text'],
  ['getex', 'key', `PERSIST|${TTL_OPTIONS}`],
  ['delex', 'key|key IFEQ text|key IFNE text'],
  ['mset msetnx', 'key text', 'key text'],
  ['rename renamenx', 'key key'],
  ['copy', 'key key', 'REPLACE|DB number'],
  ['incrby decrby incrbyfloat getbit', 'key number'],
  ['getrange substr', 'key number number'],
  ['expire pexpire expireat pexpireat', 'key number', 'NX|XX|GT|LT'],
  ['setbit', 'key number 0|key number 1'],
  ['bitcount', 'key|key number number|key number number BIT'],
  ['bitpos', 'key 0|key 1 number|key 1 number number BIT'],
  ['bitop', 'AND key key|OR key key|XOR key key|NOT key key', 'key'],
  ['bitfield', 'key', 'GET field offset|SET field offset number|INCRBY field offset number|OVERFLOW SAT'],
  ['bitfield_ro', 'key', 'GET field offset'],
  ['pfadd', 'key|{a}hll', 'text'],
  ['pfcount pfmerge', 'key|{a}hll', 'key|{a}hll'],
  ['hset hmset', 'key text text', 'text text'],
  ['lpush rpush sadd srem hdel hmget zrem', 'key text', 'text'],
  ['zadd', 'key number text', 'number text'],
  ['xadd', 'key * text text|key MAXLEN number * text text', 'text text'],
  ['lrange ltrim zrange zrangebyscore zremrangebyrank xrange', 'key number number'],
  ['lpop rpop spop srandmember hrandfield zrandmember zpopmin hscan blpop bzpopmin', 'key number'],
  ['xread', 'STREAMS key number|BLOCK number STREAMS key $'],
  [
    'xgroup',
    'CREATE key g 0 MKSTREAM|SETID key g number|DESTROY key g|CREATECONSUMER key g text|DELCONSUMER key g text',
  ],
  ['xreadgroup', 'GROUP g text STREAMS key >|GROUP g text COUNT number NOACK STREAMS key number'],
  ['xack', 'key g number', 'number'],
  [
    'xclaim xautoclaim',
    'key g text number number',
    'number|FORCE|JUSTID|COUNT number|RETRYCOUNT number|IDLE number',
  ],
  ['xpending', 'key g|key g - + number|key g IDLE number - + number text'],
  ['keys', 'pattern'],
  ['scan', '0|number', 'MATCH pattern|COUNT number|TYPE text'],
  ['flushdb flushall', '|SYNC|ASYNC'],
  ['select', 'number'],
  ['wait', 'number 1'],
  ['echo ping auth', 'text'],
  ['hello', '2|3|number', 'SETNAME text|AUTH text text'],
  ['client', 'SETNAME text|SETINFO LIB-NAME text|GETNAME|INFO|LIST|KILL ADDR text|REPLY OFF|REPLY SKIP'],
  ['command', '|COUNT|INFO|DOCS', 'get|text'],
  ['config', 'GET pattern|SET NOTIFY-KEYSPACE-EVENTS text', 'pattern'],
  ['info', '', 'server|all|text'],
  ['cluster', 'KEYSLOT key|SLOTS|SHARDS|NODES|INFO|MYID'],
  ['sentinel', 'MASTERS|MASTER text|SENTINELS text|GET-MASTER-ADDR-BY-NAME text'],
  ['memory object', 'USAGE key|USAGE key SAMPLES number|ENCODING key|text key'],
  ['subscribe ssubscribe unsubscribe sunsubscribe', 'key', 'key'],
  ['psubscribe punsubscribe', 'pattern', 'pattern'],
  ['publish spublish', 'key text'],
  ['pubsub', 'CHANNELS pattern|SHARDCHANNELS pattern|NUMPAT|NUMSUB', 'key'],
  ['eval evalsha eval_ro evalsha_ro', 'text number', 'key'],
  ['script function', 'LOAD text|EXISTS|FLUSH|LIST', 'text'],
  ['multi exec discard unwatch reset dbsize randomkey role time readonly readwrite', ''],
]

const signatures = new Map(
  SIGNATURES.flatMap(([names, ...forms]) => names.split(' ').map((name) => [name, forms] as const)),
)

/** Most keys share a slot, and `{a}big` is the key to which `setUp` gives a long value. */
export const keyOf = (random: FuzzRandom): string =>
  random.chance(0.9)
    ? random.pick(['{a}1', '{a}2', '{a}big', '{a}big', 'b'])
    : random.pick(['', '{a}']) + random.text(1_030)

/** Returns commands that populate a few keys for the fuzzed commands to work on. */
export const setUp = (random: FuzzRandom): Command[] => [
  ['set', '{a}1', random.numeral(20)],
  // A valid header with a stale count takes arbitrary opcodes to the decoder of sparse HyperLogLogs.
  ['set', '{a}hll', `HYLL\x01${'\0'.repeat(10)}\x80${random.chance(0.5) ? '\x7f\xff' : random.text(64)}`],
  ['set', '{a}big', random.repeated(random.pick(['1', 'a', '\xff']), MIB - 5)],
  ['set', `a${random.repeated('a', 1_023)}`, '1'],
]

const patternOf = (random: FuzzRandom): string =>
  random.pick(['', '*']) +
  random.repeated(
    random.pick(['a', '*a', '?', '[a-z]', '[\0-\xff]', '[', '\\']),
    random.pick([512, 2_048, 16_390]),
  ) +
  random.pick(['*', 'b'])

const kinds: Readonly<Record<string, (random: FuzzRandom) => string>> = {
  key: keyOf,
  text: (random) => random.text(ARGUMENT_BYTES_MAX),
  number: (random) => random.numeral(ARGUMENT_BYTES_MAX),
  pattern: patternOf,
  field: (random) => random.pick(['u1', 'u8', 'i16', 'u63', 'i64', 'u64']),
  offset: (random) => random.pick(['', '#']) + random.numeral(30),
}

function argumentsOf(random: FuzzRandom, forms: string): string[] {
  const words = random.pick(forms.split('|')).split(' ')
  return words.filter((word) => word !== '').map((word) => kinds[word]?.(random) ?? word)
}

/** Generates a command from its signature. It gets arbitrary arguments instead if it has no signature, and occasionally even if it does. */
export function commandOf(random: FuzzRandom, name: string): Command {
  const signature = random.chance(0.9) ? signatures.get(name) : undefined
  const [fixed, repeated] = signature ?? ['', Object.keys(kinds).join('|')]
  const head = [name, ...argumentsOf(random, fixed)]
  if (repeated === undefined) return head
  if (random.chance(0.5)) return head.concat(random.many(4, 1, () => argumentsOf(random, repeated)).flat())
  const group = argumentsOf(random, repeated)
  const groupBytes = group.join('').length + group.length * SHORT_ARGUMENT_BYTES
  const isNumbered = random.chance(0.3)
  const groups = random.many(
    Math.floor(COMMAND_BYTES_MAX / groupBytes),
    groupBytes + group.length * ARGUMENT_COST_BYTES,
    (index) => (isNumbered ? numbered(group, `{a}${index}`) : group),
  )
  return head.concat(groups.flat())
}

/** Returns the arguments with every key that starts with `{a}` replaced by `key`. */
export const numbered = (words: Command, key: string): Command =>
  words.map((word) => (word.startsWith('{a}') ? key : word))

export const encodeCommand = (command: Command): string =>
  `*${command.length}\r\n${command.map((word) => `$${word.length}\r\n${word}\r\n`).join('')}`
