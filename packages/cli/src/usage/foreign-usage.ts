// Translates the commands and flags of redis-cli, etcdctl and other tools, for hints. None of them is accepted.

/**
 * The words that other tools use for each command line. The lines have placeholders instead of the user's arguments, whose meaning can
 * differ: `KEYS` takes a pattern, and `SETEX` takes the value last.
 */
export const foreignCommands: Readonly<Record<string, readonly string[]>> = {
  'quorate get KEY': ['mget', 'read', 'fetch', 'show', 'exists'],
  'quorate get KEY -o json': ['ttl', 'pttl', 'getentry'],
  'quorate set KEY VALUE': ['put', 'add', 'write', 'store', 'mset'],
  'quorate set KEY VALUE --ttl 60s': ['setex', 'psetex', 'lease grant'],
  'quorate set KEY VALUE --if-absent': ['setnx'],
  'quorate del KEY': ['delete', 'remove', 'rm', 'unset', 'unlink'],
  'quorate incr KEY -1': ['decr', 'decrby'],
  'quorate incr KEY 5': ['incrby', 'count'],
  'quorate touch KEY 60s': ['expire', 'pexpire'],
  'quorate scan': ['keys', 'list', 'ls', 'prefix'],
  'quorate watch': ['follow', 'tail'],
  'quorate export FILE': ['dump'],
  'quorate import FILE': ['load', 'seed'],
  'quorate backup FILE': ['save', 'bgsave', 'snapshot'],
  'quorate restore FILE': ['snapshot restore'],
  'quorate restore --check FILE': ['snapshot status'],
  'quorate copy FROM TO': ['migrate', 'sync'],
  'quorate dev': ['start', 'up', 'run'],
  'quorate status': ['info', 'cluster', 'ping', 'members', 'dbsize', 'endpoint status'],
  'quorate health': ['endpoint health'],
  'quorate nodes': ['member', 'cluster nodes', 'node list', 'node ls', 'node status'],
  'quorate shards': ['cluster shards', 'shard list', 'shard ls'],
  'quorate ring': ['cluster slots'],
  'quorate locate KEY': ['cluster keyslot'],
  'quorate top': ['monitor', 'stats'],
  'quorate doctor': ['check', 'diagnose', 'diagnostics', 'verify', 'alarm'],
  'quorate node drain NAME': ['drain', 'evacuate', 'cordon'],
  'quorate node undrain NAME': ['undrain', 'uncordon'],
  'quorate node label NAME zone=a': ['label'],
  'quorate node remove NAME': ['forget', 'decommission', 'member remove', 'cluster forget'],
  'quorate rebalance plan': ['plan', 'balance', 'reshard'],
  'quorate rebalance apply --move 3=n1,n2,n4': ['move', 'reassign'],
  'quorate rebalance pause': ['pause'],
  'quorate rebalance resume': ['resume'],
  'quorate shard transfer-leader 3': ['transfer', 'failover', 'leader', 'transfer-leader', 'move-leader'],
}

export const ENDPOINTS_HINT = 'name the node with --endpoints HOST:PORT, as in --endpoints 127.0.0.1:7400'

interface ForeignFlags {
  /** The words without dashes are options of Redis commands, in lower case. */
  readonly words: readonly string[]
  /** The hint applies only to commands that have this flag. */
  readonly needs: string
  readonly hint: string
}

const row = (words: string, needs: string, hint: string = `use ${needs}`): ForeignFlags => ({
  words: words.split(' '),
  needs,
  hint,
})

export const foreignFlags: readonly ForeignFlags[] = [
  row('-p -u --port --host --url --uri --endpoint', '--endpoints', ENDPOINTS_HINT),
  row(
    '-a --pass --password --askpass --user --token',
    '--token-file',
    'pass a token in QUORATE_TOKEN or with --token-file FILE',
  ),
  row('--tls --cacert', '--endpoints', 'use --tls-ca FILE, or --endpoints quorates://HOST:PORT'),
  row('-t --command-timeout --dial-timeout', '--timeout', 'use --timeout with a unit, as in --timeout 5s'),
  row('--json -w --write-out --format', '--output', 'use -o json'),
  row('--yaml', '--output', 'use -o yaml'),
  row('--keys-only', '--output', 'to list only keys: quorate scan PREFIX -o name'),
  row('--raw --print-value-only', '--endpoints', 'leave that flag out: get prints only the value'),
  row('-c --cluster', '--endpoints', 'leave that flag out: every command reaches the whole cluster'),
  row('-n', '--db', 'to select a Redis database, use --db, as in --db 1'),
  row('-n', '--endpoints', 'to select a Redis database, use redis-cli at the Redis port'),
  row('--prefix', '--cursor', 'the argument is a prefix already: quorate watch PREFIX'),
  row(
    '--prefix --scan --pattern match',
    '--tag-scope',
    'to list entries by a literal prefix: quorate scan PREFIX',
  ),
  row('--count count', '--limit', 'use --limit, as in --limit 100'),
  row('ex px --ex --px --lease', '--if-absent', 'use --ttl with a unit, as in --ttl 60s'),
  row('nx --nx', '--if-absent'),
  row('xx --xx', '--if-present'),
]
