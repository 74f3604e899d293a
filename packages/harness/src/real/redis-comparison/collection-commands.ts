// Generates commands on collections from a grammar, for the comparison with redis-server.
import type { Random } from '@quorate/runtime'

// In a template, a lower-case word names a rule, `a|b` is a choice, and `a,b` a sequence. A term that ends in `?` is optional, and a term
// that ends in `...` repeats. Commands with random results occur only with counts that make them deterministic.
const collectionTemplates = `
HSET h name,value...; HSET h name,value...; HMSET h name,value...; HSETNX h name value; HDEL h name name?; HGET|HEXISTS|HSTRLEN h name
HMGET h name...; HLEN|HKEYS|HVALS|HGETALL h; HINCRBY h name long; HINCRBYFLOAT h FLOAT 0.5|-2.25|3|1e2|INF|X
HRANDFIELD h 0|5000 WITHVALUES?; HSCAN SMALL 0|0|0|-1 NOVALUES? MATCH,*1*? NOVALUES? COUNT,count?; HSET SMALL digit digit; ZSCAN|SSCAN z|s 0 NOVALUES
SADD s name...; SADD s name...; SREM s name name?; SMOVE s s name; SCARD|SMEMBERS s; SISMEMBER s name; SMISMEMBER s name...
SINTER|SUNION|SDIFF s s? s?; SINTERSTORE|SUNIONSTORE|SDIFFSTORE s s s?; SINTERCARD 2 s s LIMIT,count?; SRANDMEMBER|SPOP s 0|0|0|5000
LPUSH|RPUSH l name...; LPUSH|RPUSH|LPUSHX|RPUSHX l name...; LPOP|RPOP l count?; LLEN l; LINDEX l index; LRANGE l index index; LRANGE l 0 -1
LSET l index name; LINSERT l BEFORE|AFTER name name; LREM l index name; LTRIM l count,-2|count,-1|index,index; RPOPLPUSH l l
LMOVE l l side side; LPOS l name RANK,index? COUNT,count? MAXLEN,index?; LMPOP 2 l l side COUNT,count?; BLPOP|BRPOP l l? timeout
BRPOPLPUSH l l timeout; BLMOVE l l side side timeout; BLMPOP timeout 1 l side COUNT,count?
ZADD z score,name...; ZADD z score,name...; ZADD z NX|XX? GT|LT? CH? score,name...; ZADD z NX|XX|GT|LT? INCR score name
ZINCRBY z score name
ZREM z name name?; ZCARD z; ZSCORE z name; ZRANK|ZREVRANK z name WITHSCORE?; ZMSCORE z name...; ZPOPMIN|ZPOPMAX z count?; ZMPOP 2 z z MIN|MAX COUNT,count?
BZPOPMIN|BZPOPMAX z z? timeout; BZMPOP timeout 1 z MIN|MAX COUNT,count?; ZRANDMEMBER z 0|5000 WITHSCORES?; ZRANGE z 0 -1 WITHSCORES
ZRANGE|ZREVRANGE z index index REV? WITHSCORES?; ZRANGE z bound bound BYSCORE REV? limit? WITHSCORES?; ZCOUNT|ZREMRANGEBYSCORE z bound bound
ZRANGEBYSCORE|ZREVRANGEBYSCORE z bound bound WITHSCORES? limit?; ZREMRANGEBYRANK z index index
ZRANGESTORE z z index,index|bound,bound,BYSCORE REV? limit?; ZINTERCARD 2 z z|s LIMIT,count?; ZDIFF 2 z z|s WITHSCORES?
ZDIFFSTORE z 2 z|s z
ZUNION|ZINTER 2 z z|s WEIGHTS,score,score? aggregate? WITHSCORES?; ZUNIONSTORE|ZINTERSTORE z 2 z|s z WEIGHTS,score,score? aggregate?
ZADD LEX 0,name...; ZRANGE LEX lex lex BYLEX REV? limit?; ZRANGEBYLEX|ZREVRANGEBYLEX LEX lex lex limit?
ZLEXCOUNT|ZREMRANGEBYLEX LEX lex lex
XADD x next name,value...; XADD x next name value; XADD x next name value; XADD x NOMKSTREAM? trim? next|id name value; XLEN x
XDEL x id id?
XTRIM x trim; XRANGE|XREVRANGE x edge edge COUNT,count?; XREAD COUNT,count? STREAMS x x id|$|+ id|+; XINFO STREAM x FULL|FULL,COUNT,count?
XSETID x id ENTRIESADDED,index? MAXDELETEDID,id?; TYPE|EXISTS|GET|STRLEN|PERSIST|MGET key; EXPIRE key 9000; DEL key|TEXT; SET TEXT name
XGROUP CREATE x group id|0|$ MKSTREAM? read?; XGROUP SETID x group id|id|0|$|-|+ read?; XGROUP CREATECONSUMER|DELCONSUMER x group consumer
XGROUP CREATE x group 0 MKSTREAM; XGROUP DESTROY x group; XINFO GROUPS x; XINFO CONSUMERS x group; XACK x group id...
XREADGROUP GROUP group consumer COUNT,count? NOACK? STREAMS x >|>|>|>|id|id|+; XREADGROUP GROUP group consumer COUNT,count? STREAMS x x >|id >|0
XREADGROUP GROUP group consumer COUNT count STREAMS x >; XPENDING x group; XPENDING x group IDLE,idle? edge edge count consumer?
XCLAIM x group consumer idle id... FORCE? JUSTID? IDLE,0|IDLE,9000000|TIME,5? RETRYCOUNT,index? LASTID,id?
XAUTOCLAIM x group consumer idle edge COUNT,count? JUSTID?
SORT|SORT_RO l|z|s order? limit? get? get?; SORT|SORT_RO l|z|s BY weight order? limit? get?; SORT|SORT_RO l|z BY NOSORT order? limit? get?
SORT l|z|s ALPHA|BY,NOSORT|BY,weight order? limit? GET,#? STORE l; SORT l BY weight ALPHA order? get? STORE SORTED; LRANGE SORTED 0 -1
SORT MIXED|TEXT|h|x
RPUSH IDS digit...; LTRIM IDS -30 -1; SORT|SORT_RO IDS ALPHA|BY,weight? order? limit? get? get? STORE,SORTED?; SET weighted score|score|odd
HSET hashed F|G score|score|odd; DEL weighted|hashed
BITCOUNT TEXT index,index? BIT|BYTE?; BITPOS TEXT 0|1 index? index? BIT|BYTE?
RENAME|RENAMENX h,h|s,s|l,l|z,z|x,x; COPY h,h|s,s|l,l|z,z|x,x REPLACE?`

const fieldTemplates = `
HSET h name,value...; HSET h name,value...; HSETNX h name value; HDEL h name name?; HINCRBY h name long; HINCRBYFLOAT h FLOAT 0.5|-2.25
HEXPIRE h seconds condition? fields; HPEXPIRE h milliseconds condition? fields; HEXPIREAT h second condition? fields
HPEXPIREAT h millisecond condition? fields; HEXPIRE|HPEXPIRE|HEXPIREAT|HPEXPIREAT h 0|0|-1|281474976710656 condition? fields
HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME h fields; HTTL|HPTTL|HEXPIRETIME|HPEXPIRETIME h fields; HPERSIST h fields; HGETDEL h fields
HSETEX h FNX|FXX? expiry|expiry|expiry|KEEPTTL? pairs; HSETEX h expiry pairs; HGETEX h expiry|expiry|expiry|PERSIST? fields
HSETEX h pairs expiry|KEEPTTL? expiry|FNX? FXX?; HGETEX h fields expiry? PERSIST?; HEXPIRE h seconds fields condition condition?
HGET|HEXISTS|HSTRLEN h name; HMGET h name...; HLEN|HKEYS|HVALS|HGETALL h; HLEN|HGETALL h; HRANDFIELD h 5000 WITHVALUES?
EXPIRE h seconds condition?; PEXPIREAT h millisecond; PERSIST|TTL|PTTL|TYPE|EXISTS h; TTL h; DEL|EXISTS h; SET TEXT name
RENAME|RENAMENX h h; COPY h h REPLACE?`

/** The commands of all collections, or those of hashes whose fields expire. */
export type Grammar = 'collections' | 'field expiry'

const templatesOf = (grammar: Grammar): string[] =>
  (grammar === 'collections' ? collectionTemplates : fieldTemplates).trim().split(/\n|; /)

const choices: Readonly<Record<string, string>> = {
  key: 'h|s|l|z|x',
  value: 'name|index|long',
  long: 'index|index|9223372036854775807|-9223372036854775808|9007199254740993',
  count: '0|1|1|2|3|5|12|-1',
  score: 'index|index|index|fraction|fraction|extreme',
  extreme:
    '+inf|-inf|1e17|1.5e-7|1e300|.5|0x10|1234567890123456.25|7205759403792793600|1e21|12345e18|0.000123|0.0001234|123456.1234567',
  side: 'LEFT|RIGHT',
  timeout: '0|1|0.5|-1',
  limit: 'LIMIT,count,count',
  aggregate: 'AGGREGATE,SUM|AGGREGATE,MIN|AGGREGATE,MAX',
  group: 'G|G|G|STREAMS',
  consumer: 'A|B|BLOCK|name',
  // Redis 8 lowers a count that exceeds the added entries, which 7.4 does not.
  read: 'ENTRIESREAD,0|ENTRIESREAD,0|ENTRIESREAD,-1|ENTRIESREAD,-2',
  // An entry is either fresh or idle for hours, so the speed of the two servers does not matter.
  idle: '0|0|-1|5000000',
  order: 'ASC|DESC',
  digit: '0|1|2|3|4|8|12',
  weighted: 'W0|W1|W2|W4|W8',
  hashed: 'H0|H1|H4|H12|W3',
  weight: 'W*|W*|H*->F|H*->G|W*->F|H*|H*->',
  get: 'GET,#|GET,weight|GET,weight|GET,W0',
  odd: '7\t|nan|+3|X',
  condition: 'NX|XX|GT|LT',
  expiry: 'EX,seconds|PX,milliseconds|EXAT,second|PXAT,millisecond|EX,seconds|EX,0|PXAT,5',
  trim: 'MAXLEN,index|MAXLEN,=,40|MINID,id',
}

/** The first of the generated absolute times, in about five years: beyond every generated time to live, and within Quorate's limit. */
export const FIRST_MOMENT_SECONDS: number = (Math.floor(Date.now() / 1e10) + 15) * 1e7

const misfits = [
  '',
  'X',
  '-1',
  '1.5',
  '01',
  'NaN',
  '(',
  '9223372036854775808',
  'COUNT',
  'LIMIT',
  'WITHSCORES',
]
/** Templates whose arguments are never garbled, because the result could be random or unspecified, or would test a string command. */
const NEVER_GARBLED = /RAND|SPOP|SORT.* [lM]|LEX|FLOAT|XINFO|ZSCAN|key|TEXT/

/** Templates that store what SORT reads as numbers. Unlike Redis 7.4, Redis 8 does not take an empty string for 0. */
const FEEDS_SORT = /PUSH[X ]|^[SZ]ADD|ZINCRBY|LSET|LINSERT|SET (?:weighted|hashed)/

/** MIXED and TEXT may be sets, whose order is unspecified. Such a key is neither sorted by weights, nor takes the place of one that is. */
const MAY_SORT_SET = /^(?:SORT\S* (?:MIXED|TEXT) BY|(?:RENAME|RENAMENX|COPY) (?:MIXED|TEXT) [lz]\d)/

/** The keys and the patterns of SORT that the templates spell out. */
const LITERAL_KEY = /^(?:TEXT|MIXED|LEX|IDS|SMALL|SORTED|[WH][\d*].*)$/

const isKey = (name: string): boolean => /^[hslzx]\d$/.test(name) || LITERAL_KEY.test(name)

export interface GeneratedCommand {
  readonly words: readonly string[]
  /** If true, any argument may be in the place of a key. */
  readonly isGarbled: boolean
}

export class CommandGenerator {
  readonly #keyPrefix: string
  readonly #random: Random
  readonly #padding: string
  readonly #names: number
  readonly #templates: readonly string[]
  #time = 0
  #ttls = 0
  readonly #rules: Readonly<Record<string, () => string | string[]>> = {
    name: () => {
      const number = this.#below(this.#names)
      return [`${number}`, `\u00FF\0${number}${this.#padding}`][number % 4] ?? `${this.#padding}m${number}`
    },
    index: () => String(this.#below(50) - 20),
    fraction: () => String((this.#below(4000) - 1000) / 100),
    bound: () => this.pick(['', '(']) + this.#word('score|score|-inf|+inf'),
    lex: () => this.pick(['-', '+', ...['[', '[', '(', '('].map((start) => start + this.#word('name'))]),
    next: () => `${(this.#time += this.#below(2))}-${this.pick(['*', '*', '1'])}`,
    id: () => `${this.#below(this.#time + 2)}${this.pick(['', '-0', '-1'])}`,
    fields: () => this.#counted('name'),
    pairs: () => this.#counted('name,value'),
    // The times to live of a round differ by hours, so that GT and LT do not compare the speed of the servers.
    seconds: () => String(10_000 * (1 + (((this.#ttls += 1) * 7_919) % 10_007))),
    milliseconds: () => `${this.#word('seconds')}000`,
    // Absolute times repeat, so that GT and LT meet equal ones.
    second: () => String(FIRST_MOMENT_SECONDS + this.#below(3)),
    millisecond: () => String(FIRST_MOMENT_SECONDS * 1_000 + this.pick([0, 1, 1_999])),
    edge: () => this.pick(['', '', '(']) + this.#word('id|id|-|+'),
  }

  /** Each generator has its own number and length of names. Long names make trees of several levels from few members. */
  constructor(random: Random, keyPrefix: string, grammar: Grammar = 'collections') {
    this.#templates = templatesOf(grammar)
    this.#keyPrefix = keyPrefix
    this.#random = random
    this.#padding = 'p'.repeat(this.pick([0, 40, 400, 2100]))
    this.#names = this.pick([8, 60, 400])
  }

  /** One command in eight has a wrong, missing or surplus argument. */
  next(): GeneratedCommand {
    const template = this.pick(this.#templates)
    const words = template.split(' ').flatMap((term) => this.#expand(term))
    if (MAY_SORT_SET.test(words.join(' ').replaceAll(this.#keyPrefix, ''))) return this.next()
    if (this.#below(8) > 0 || NEVER_GARBLED.test(template)) return { words, isGarbled: false }
    // Redis refuses an unknown subcommand before MULTI queues it.
    const first = template.startsWith('XGROUP') ? 2 : 1
    const added = this.#below(3) === 0 ? [] : [this.pick(misfits)]
    if (added[0] === '' && FEEDS_SORT.test(template)) return this.next()
    const at = first + this.#below(words.length + 1 - first)
    return { words: words.toSpliced(at, this.#below(2), ...added), isGarbled: true }
  }

  /** Returns the key of a hash, and some names that it may have. */
  someFields(): { key: string; names: string[] } {
    return { key: `${this.#keyPrefix}h${this.#below(2)}`, names: this.#expand('name...') }
  }

  /** Whether the command names a key more than once. */
  repeatsKey(words: readonly string[]): boolean {
    const keys = words.filter(
      (word) => word.startsWith(this.#keyPrefix) && isKey(word.slice(this.#keyPrefix.length)),
    )
    return new Set(keys).size < keys.length
  }

  pick<Option>(options: readonly Option[]): Option {
    return options[this.#below(options.length)] as Option
  }

  #expand(term: string): string[] {
    if (term.endsWith('?')) return this.#below(2) === 0 ? [] : this.#expand(term.slice(0, -1))
    if (term.endsWith('...'))
      return Array.from({ length: this.pick([1, 2, 5, 40]) }, () => this.#expand(term.slice(0, -3))).flat()
    return this.pick(term.split('|'))
      .split(',')
      .flatMap((word) => {
        const choice = choices[word]
        if (choice !== undefined) return this.#expand(choice)
        if (/^[hslzx]$/.test(word))
          return (
            this.#keyPrefix +
            (this.#below(30) === 0 ? this.pick(['TEXT', 'MIXED']) : `${word}${this.#below(2)}`)
          )
        if (LITERAL_KEY.test(word)) return this.#keyPrefix + word
        return this.#rules[word]?.() ?? word
      })
  }

  #counted(term: string): string[] {
    const items = this.#expand(`${term}...`)
    return ['FIELDS', String(items.length / term.split(',').length), ...items]
  }

  #word(term: string): string {
    return this.#expand(term).join('')
  }

  #below(end: number): number {
    return Math.floor(this.#random.next() * end)
  }
}
