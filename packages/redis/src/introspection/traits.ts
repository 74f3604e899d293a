// What Redis reports about commands beyond the facts in their definitions. Only COMMAND reads the traits, and
// test/introspection/command.test.ts compares them with a real server. Each row has traits, and the commands that have them.

/** Turns rows into the traits of each command, in the order of the rows. */
function byCommand(
  rows: Readonly<Record<string, string>>,
  separator: string,
): ReadonlyMap<string, readonly string[]> {
  const traits = new Map<string, string[]>()
  for (const [row, names] of Object.entries(rows))
    for (const name of names.split(/\s+/))
      traits.set(name, [...(traits.get(name) ?? []), ...row.split(separator)])
  return traits
}

const LATENCY_REPORTS = 'latency|doctor latency|graph latency|histogram latency|history latency|latest'

/** Flags, and ACL categories with their `@`. */
export const listedTraits: ReadonlyMap<string, readonly string[]> = byCommand(
  {
    denyoom: `copy set setnx setex psetex getset mset msetnx append setrange incr decr incrby decrby incrbyfloat
    pfadd pfmerge setbit bitop bitfield hset hmset hsetnx hsetex hincrby hincrbyfloat sadd sinterstore sunionstore sdiffstore
    zadd zincrby zrangestore zunionstore zinterstore zdiffstore lpush rpush lpushx rpushx rpoplpush
    brpoplpush lmove blmove lset linsert xadd xsetid xgroup|create xgroup|createconsumer sort subscribe psubscribe ssubscribe`,
    fast: `ping echo hello auth select reset quit role time publish spublish multi discard watch unwatch
    readonly readwrite dbsize unlink exists touch type expire pexpire expireat pexpireat ttl pttl
    expiretime pexpiretime persist renamenx get setnx getset getdel delex delifeq getex mget append
    pfadd strlen incr decr incrby decrby incrbyfloat getbit bitfield_ro hset hmset hsetnx hincrby hincrbyfloat
    hdel hget hmget hexists hstrlen hlen sadd srem spop smove scard sismember smismember zadd zincrby
    zrem zpopmin zpopmax bzpopmin bzpopmax zcard zscore zmscore zrank zrevrank zcount zlexcount lpush
    rpush lpushx rpushx lpop rpop llen xadd xsetid xdel xlen xack xclaim xautoclaim hexpire hpexpire hexpireat
    hpexpireat httl hpttl hexpiretime hpexpiretime hpersist hsetex hgetex hgetdel`,
    write: 'function|flush',
    admin: `sentinel client|no-evict client|kill client|unblock client|list config|get config|set
    config|resetstat slowlog|get slowlog|len slowlog|reset`,
    pubsub: `pubsub|channels pubsub|shardchannels pubsub|numsub pubsub|shardnumsub pubsub|numpat`,
    noscript: `role subscribe psubscribe ssubscribe unsubscribe punsubscribe sunsubscribe multi exec discard
    watch unwatch client|setname client|getname
    client|id client|setinfo client|no-evict client|no-touch client|info client|kill client|unblock
    client|reply client|list config|get config|set config|resetstat script|load script|exists script|kill script|flush
    function|flush function|list`,
    'loading stale': `echo select info role time readonly readwrite sentinel multi exec discard watch unwatch command
    command|count command|list command|getkeys command|docs command|info client|setname client|getname
    client|id client|setinfo client|no-evict client|no-touch client|info client|kill client|unblock
    client|reply client|list config|get config|set config|resetstat pubsub|channels pubsub|shardchannels
    pubsub|numsub pubsub|shardnumsub pubsub|numpat slowlog|get slowlog|len slowlog|reset cluster|keyslot cluster|slots
    cluster|shards cluster|nodes cluster|info cluster|myid cluster|myshardid`,
    'noscript loading stale @connection':
      'client|tracking client|trackinginfo client|caching client|getredir',
    'noscript loading stale no_auth allow_busy': 'hello auth reset quit',
    stale: 'script|load',
    blocking: 'wait waitaof',
    'admin noscript loading stale': `${LATENCY_REPORTS} latency|reset`,
    skip_slowlog: 'exec',
    allow_busy: 'multi discard watch unwatch script|kill',
    '@connection': `ping echo hello auth select reset quit wait waitaof readonly readwrite client|help command|help command command|count command|list
    command|getkeys command|docs command|info client|setname client|getname client|id client|setinfo
    client|no-evict client|no-touch client|info client|kill client|unblock client|reply client|list`,
    '@transaction': 'multi exec discard watch unwatch',
    '@scripting': `script|load script|exists script|kill script|flush script|help function|flush function|list function|help`,
    '@set @sortedset @list @dangerous': 'sort sort_ro',
    '@admin': 'role',
    '@dangerous': 'info role keys flushdb flushall',
  },
  ' ',
)

/** Tips tell a cluster client which nodes get a command, and how to merge their replies. */
export const tips: ReadonlyMap<string, readonly string[]> = byCommand(
  {
    nondeterministic_output: `info time scan randomkey ttl pttl httl hpttl hrandfield spop srandmember zrandmember hscan sscan zscan xadd
    xtrim xpending xclaim xautoclaim xinfo|consumers client|info client|list cluster|slots cluster|shards cluster|nodes cluster|info
    cluster|myshardid object|encoding object|refcount object|idletime slowlog|get slowlog|len ${LATENCY_REPORTS}`,
    'request_policy:all_nodes': `config|set script|load script|flush slowlog|get slowlog|len slowlog|reset
    ${LATENCY_REPORTS} latency|reset client|setinfo client|setname config|resetstat`,
    'request_policy:all_shards': `ping info wait waitaof keys randomkey dbsize flushdb flushall script|exists script|kill function|flush`,
    'request_policy:multi_shard': 'del unlink exists touch mget mset',
    'request_policy:special': 'scan',
    'response_policy:all_succeeded': `ping flushdb flushall mset config|set script|load script|flush function|flush slowlog|reset
    client|setinfo client|setname config|resetstat`,
    'response_policy:one_succeeded': 'script|kill',
    'response_policy:agg_logical_and': 'script|exists',
    'response_policy:agg_min': 'wait waitaof',
    'response_policy:agg_sum': 'dbsize del unlink exists touch slowlog|len latency|reset',
    'response_policy:special': `info randomkey scan ${LATENCY_REPORTS}`,
    nondeterministic_output_order: `keys hkeys hvals hgetall smembers sinter sunion sdiff command command|docs command|list command|info
    function|list`,
  },
  ' ',
)

/**
 * What a command does with its keys. Commas separate the kinds of keys, of which the first has only the first key. An unlisted command has `RO access` if it only reads,
 * and otherwise `RW update`.
 */
export const keyFlags: ReadonlyMap<string, readonly string[]> = byCommand(
  {
    RO: `watch exists touch type strlen hexists hstrlen hlen scard sismember zcard llen xlen memory|usage
    object|encoding object|refcount object|idletime`,
    'RO access': 'xreadgroup',
    'RM delete': 'del unlink',
    'RW insert':
      'pfadd append hsetnx sadd lpush rpush lpushx rpushx linsert xgroup|create xgroup|createconsumer',
    'RW delete': `delifeq hdel srem zrem zremrangebyrank zremrangebyscore zremrangebylex lrem ltrim xtrim xdel
    xautoclaim xgroup|destroy xgroup|delconsumer`,
    'RW delete variable_flags': 'delex',
    'RW access update': `getset getex hgetex incr decr incrby decrby incrbyfloat setbit hincrby hincrbyfloat zincrby eval evalsha`,
    'RW access update variable_flags': 'set bitfield',
    'RW access delete': `getdel hgetdel spop zpopmin zpopmax bzpopmin bzpopmax zmpop bzmpop lpop rpop blpop brpop lmpop blmpop`,
    'OW insert': 'setnx msetnx',
    'OW update': 'setex psetex mset',
    'RW access delete, OW update': 'rename',
    'RW access delete, OW insert': 'renamenx',
    'RW access delete, RW insert': 'smove rpoplpush brpoplpush lmove blmove',
    'RO access, OW update': 'copy',
    'RO access, RO access': 'sort_ro',
    'RO access, RO access, OW update': 'sort',
    'RW access': 'pfcount',
    'RW access insert, RO access': 'pfmerge',
    'OW update, RO access':
      'bitop sinterstore sunionstore sdiffstore zrangestore zunionstore zinterstore zdiffstore',
    not_key: 'spublish ssubscribe sunsubscribe',
  },
  ', ',
)
