// The settings of `serve` and `dev`: a flag, a variable and the file mean the same.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { quorate } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const file = path.join(directory, 'quorate.yaml')

/** `config print` of the command: each setting with its value, all of which have to come from this kind of source. */
async function printed(command, args, env, source) {
  const { code, err, json } = await quorate(['config', 'print', command, ...args, '-o', 'json'], env)
  assert.equal(code, 0, err)
  const said = json.filter((one) => one.source.startsWith(source))
  return Object.fromEntries(said.map(({ setting, value }) => [setting, value]))
}

const flagsOf = (settings) =>
  Object.entries(settings).flatMap(([name, value]) => [`--${name}`, ...(value === true ? [] : [value])])
const variablesOf = (settings) =>
  Object.fromEntries(
    Object.entries(settings).map(([name, value]) => [
      `QUORATE_${name.replaceAll('-', '_').toUpperCase()}`,
      String(value),
    ]),
  )

/** Returns the settings that the flags give, and expects the same from their variables and from the file. `true` stands for a switch. */
async function inAllWays(command, texts, yaml) {
  writeFileSync(file, yaml)
  const [byFlags, byVariables, byFile] = await Promise.all([
    printed(command, flagsOf(texts), {}, 'flag'),
    printed(command, [], variablesOf(texts), 'env'),
    printed(command, [], { QUORATE_CONFIG: file }, 'file'),
  ])
  assert.equal(Object.keys(byFlags).length, Object.keys(texts).length)
  assert.deepEqual([byVariables, byFile], [byFlags, byFlags])
  return byFlags
}

const place = { id: 'n1', data: '/var/lib/quorate', listen: '10.0.0.1:7400', 'peer-listen': '10.0.0.1:7500' }
const serve = await inAllWays(
  'serve',
  {
    ...place,
    http: '127.0.0.1:7600',
    advertise: 'cache1.example.com:7400',
    'peer-advertise': 'n1:7500',
    bootstrap: 'n1=n1:7500,n2=10.0.0.2:7500',
    shards: '4',
    'max-bytes': '4GiB',
    memory: '128MiB',
    labels: 'zone=a,host=h7',
    'replace-after': '10m',
    'stop-timeout': '30s',
    'log-format': 'json',
    'log-level': 'warn',
    redis: '0.0.0.0:7450',
    'redis-cluster': '0.0.0.0:7460',
    'redis-advertise': 'n1=cache1.example.com:7460',
    'redis-sentinel': 'cache',
    'redis-notify': 'Ex',
    'tls-cert': 'n1.pem',
    'tls-key': 'n1-key.pem',
    'tls-ca': 'ca.pem',
    'tls-peer-cert': 'p.pem',
    'tls-peer-key': 'p-key.pem',
    'tls-peer-ca': 'p-ca.pem',
    'tls-optional': true,
    tokens: true,
    'allow-origin': 'http://localhost:3000',
    'allow-host': '.example.com',
    'allow-admin': true,
    'insecure-network': true,
  },
  `id: n1
data: /var/lib/quorate
listen: 10.0.0.1:7400
peer-listen: 10.0.0.1:7500
http: 127.0.0.1:7600
advertise: cache1.example.com:7400
PEER_ADVERTISE: n1:7500
bootstrap:
  n1: n1:7500
  n2: 10.0.0.2:7500
shards: 4
maxBytes: 4GiB
memory: 128MiB
labels: { zone: a, host: h7 }
replaceAfter: 10m
stopTimeout: 30s
log:
  format: json
  level: warn
redis: 0.0.0.0:7450
redisCluster: 0.0.0.0:7460
redisAdvertise: { n1: "cache1.example.com:7460" }
redisSentinel: [cache]
redisNotify: Ex
tls: { cert: n1.pem, key: n1-key.pem, ca: ca.pem, peerCert: p.pem, peerKey: p-key.pem, peerCa: p-ca.pem, optional: true }
tokens: true
allowOrigin: [http://localhost:3000]
allowHost: .example.com
allowAdmin: true
insecureNetwork: true
`,
)
expectShape(serve, {
  id: 'n1',
  data: '/var/lib/quorate',
  listen: '10.0.0.1:7400',
  peerListen: '10.0.0.1:7500',
  http: '127.0.0.1:7600',
  redis: '0.0.0.0:7450',
  insecureNetwork: true,
  shards: 4,
  maxBytes: 4 * 2 ** 30,
  'log.format': 'json',
  'log.level': 'warn',
})
assert.deepEqual(serve.bootstrap, [
  { name: 'n1', address: 'n1:7500' },
  { name: 'n2', address: '10.0.0.2:7500' },
])

const joining = flagsOf({ ...place, join: '10.0.0.2:7500,10.0.0.3:7500', 'insecure-network': true })
assert.deepEqual((await printed('serve', joining, {}, 'flag')).join, ['10.0.0.2:7500', '10.0.0.3:7500'])

assert.deepEqual(
  await inAllWays(
    'dev',
    { nodes: '1', shards: '4', 'max-bytes': '0', port: '9000', data: '/tmp/try', 'log-level': 'debug' },
    '{ nodes: 1, shards: 4, maxBytes: 0, port: 9000, data: /tmp/try, log: { level: debug } }',
  ),
  { nodes: 1, shards: 4, maxBytes: 0, port: 9_000, data: '/tmp/try', 'log.level': 'debug' },
)

// An unknown setting is refused with its line.
writeFileSync(file, 'id: n1\nnonsense: 1\n')
const refused = await quorate(['config', 'print', '--config', file])
assert.equal(refused.code, 2)
assert.match(refused.err, /2/)
rmSync(directory, { recursive: true })
