// `quorate copy` with Debian's redis-server: to Quorate and back, with TLS and passwords, and from a Redis Cluster.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { createAuthority, createCertificate } from '@quorate/certificates'
import { Redis } from 'ioredis'
import { afterAll, beforeEach, expect, onTestFinished, test, vi } from 'vitest'
import { freePort } from '../../../cli/test/support/shell.ts'
import { redisPackage } from '../../src/real/redis-comparison/redis-server.ts'
import {
  send,
  type Server,
  spawnRedis,
  startCluster,
  startQuorate,
  startRedis,
  WAIT,
} from '../support/copy-servers.ts'
import { checkMirror, type MirrorEnd } from '../support/mirror-property.ts'
import { startProxy } from '../support/redis-proxy.ts'
import { runCopy } from '../support/run-copy.ts'
import { INSTALL_MS_MAX, skipWithout } from '../support/skip.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-copy-'))
afterAll(() => rmSync(directory, { recursive: true }))
beforeEach((context) => skipWithout(context, redisPackage), INSTALL_MS_MAX)

function fileWith(name: string, text: string): string {
  writeFileSync(path.join(directory, name), text)
  return path.join(directory, name)
}

/** Returns XINFO STREAM FULL without its layout in memory and the field that Redis 7.0 lacks, and with all times as "now" or "old". */
async function streamState(redis: Redis, key: string): Promise<string> {
  return JSON.stringify(await redis.xinfo('STREAM', key, 'FULL', 'COUNT', 0))
    .replaceAll(/"(?:radix-tree-\w+|active-time)",\d+,/g, '')
    .replaceAll(/\b\d{13}\b/g, (time) => (Date.now() - Number(time) > 3_000_000 ? 'old' : 'now'))
}

test('streams keep their counters, groups, consumers and pending entries on the way to Quorate and back', async () => {
  const [first, quorate, last] = [await startRedis(), await startQuorate(), await startRedis()]
  const ids = Array.from({ length: 2_500 }, (_, at) => `${at + 1}-0`)
  await Promise.all(ids.map((id) => first.redis.xadd('long', id, 'job', id)))
  await send(
    first.redis,
    `XGROUP CREATE long all 0
    XGROUP CREATE long late 900-0
    XGROUP CREATE long idle $
    XGROUP CREATECONSUMER long idle nobody
    XREADGROUP GROUP all ada COUNT 1200 STREAMS long >
    XREADGROUP GROUP all bob STREAMS long >
    XREADGROUP GROUP late cy COUNT 300 STREAMS long >
    XCLAIM long all bob 0 7-0 1000-0 IDLE 3600000 RETRYCOUNT 5
    XACK long all 8-0
    XDEL long 1000-0 1001-0 2500-0
    XTRIM long MINID 5-0
    XGROUP CREATE trimmed all 0 MKSTREAM
    XADD trimmed 1-1 job x
    XREADGROUP GROUP all ada STREAMS trimmed >
    XTRIM trimmed MAXLEN 0
    XGROUP CREATE unused all $ MKSTREAM
    XADD emptied 18446744073709551615-18446744073709551615 job x
    XTRIM emptied MAXLEN 0
    XGROUP CREATE bare all $ MKSTREAM
    XGROUP DESTROY bare all`,
  )
  expect(await runCopy(first.url, quorate.url)).toMatchObject({ refusals: [], code: 0, identical: 5 })
  expect(await runCopy(quorate.url, last.url)).toMatchObject({ refusals: [], code: 0, identical: 5 })
  for (const key of ['long', 'trimmed', 'unused', 'emptied', 'bare'])
    expect(await streamState(last.redis, key)).toBe(await streamState(first.redis, key))

  await send(last.redis, 'XACK long late 1100-0\nXGROUP CREATECONSUMER unused all eve')
  expect(await runCopy(first.url, last.url)).toMatchObject({ code: 1, different: 2 })
})

test('--check writes nothing, and lists the keys, the memory and the commands that Quorate lacks', async () => {
  const [{ url, redis }, quorate] = [await startRedis(), await startQuorate(16_777_216)]
  await Promise.all([
    redis.set('k'.repeat(16_385), 'long name'),
    redis.set('', 'no name'),
    redis.setrange('value', 16_777_216, 'x'),
    redis.rpush('member', 'x'.repeat(9_000_000)),
    redis.geoadd('places', 1, 2, 'here'),
    redis.function('LOAD', "#!lua name=lib\nredis.register_function('one', function() return 1 end)"),
    ...Array.from({ length: 18 }, (_, at) => redis.setrange(`big:${at}`, 1_000_000, 'x')),
  ])
  expect(await runCopy('--check', url, quorate.url)).toMatchObject({
    code: 1,
    copied: 19,
    skipped: 4,
    refusals: expect.arrayContaining([expect.objectContaining({ key: `${'k'.repeat(60)}...` })]),
    warnings: [expect.stringContaining('functions')],
    missingCommands: expect.arrayContaining([{ name: 'geoadd', calls: 1 }]),
    exceededLimits: [expect.stringContaining('may take 8.0 MiB: half of --max-bytes')],
  })
  expect(await runCopy('--check', url, quorate.clusterUrl, '--prefix', 'big:')).toMatchObject({
    exceededLimits: [expect.stringContaining('free')],
  })
  await redis.eval('return 1', 0)
  const warningsFor = async (to: string): Promise<string> =>
    String((await runCopy('--check', url, to, '--prefix', 'places')).warnings)
  expect(await warningsFor(quorate.clusterUrl)).toContain('CROSSSLOT in database 0')
  expect(await warningsFor(quorate.url)).not.toContain('CROSSSLOT')
  expect(await quorate.redis.info('keyspace')).not.toContain('keys=')
  const copied = await runCopy(url, quorate.url, '--except', 'big:')
  expect(copied).toMatchObject({ code: 1, copied: 1, skipped: 4, identical: 1, different: 0 })
})

test('all databases are copied, and a database that the target lacks fails before anything is written', async () => {
  const [quorate, { url, redis }] = [await startQuorate(), await startRedis('--databases', '4')]
  await send(quorate.redis, 'SET zero 0\nSELECT 3\nSET three 3\nSELECT 9\nRPUSH jobs 1')
  expect(await runCopy(quorate.url, url)).toMatchObject({
    code: 1,
    err: expect.stringContaining('--db 9:0'),
  })
  expect(await redis.dbsize()).toBe(0)
  const mapped = await runCopy(quorate.url, url, '--db', '3', '--db', '9:1')
  expect(mapped).toMatchObject({ code: 0, copied: 2, warnings: [expect.stringContaining('database 0 ')] })
  const databases = [1, 3].map((number) => ({ from: number, to: number }))
  expect(await runCopy(url, quorate.url)).toMatchObject({ code: 0, databases, copied: 1, identical: 2 })
})

test('a copy over TLS needs the right authority and password, and prints no password', async () => {
  const authority = await createAuthority({ name: 'ca', days: 1 })
  const { cert, key } = await createCertificate(authority, { name: 'redis', hosts: ['127.0.0.1'], days: 1 })
  const tlsPort = String(await freePort())
  const files = ['--tls-cert-file', fileWith('cert.pem', cert), '--tls-key-file', fileWith('key.pem', key)]
  const { redis } = await startRedis('--tls-port', tlsPort, '--tls-auth-clients', 'no', ...files)
  await send(redis, 'SET key value\nCONFIG SET requirepass hunter2')
  const [from, to] = [`rediss://:hunter3@127.0.0.1:${tlsPort}`, (await startQuorate()).url]
  const ca = ['--from-ca', fileWith('ca.pem', authority.cert)]
  const password = ['--from-password-file', fileWith('password', 'hunter2\n')]
  expect(await runCopy(from, to, ...password)).toMatchObject({
    code: 4,
    err: expect.stringContaining('certificate'),
  })
  const refused = await runCopy(from, to, ...ca)
  expect(refused).toMatchObject({ code: 4, err: expect.stringContaining('WRONGPASS') })
  expect(refused.err).not.toContain('hunter')
  expect(await runCopy(from, to, ...ca, ...password)).toMatchObject({ code: 0, copied: 1 })
  const lone = `rediss://hunter2@127.0.0.1:${tlsPort}`
  for (const query of ['ssl_cert_reqs=none', `ssl_cert_reqs=required&ssl_ca_certs=${ca[1]}`])
    expect(await runCopy(`${lone}?${query}`, to)).toMatchObject({ code: 0, identical: 1 })
  expect((await runCopy(`${lone}?ssl_cert_reqs=required`, to)).err).toContain('certificate')
  const stranger = fileWith('stranger-ca.pem', (await createAuthority({ name: 'other', days: 1 })).cert)
  expect((await runCopy(`${lone}?ssl_cert_reqs=none`, to, '--from-ca', stranger)).err).toContain(
    'certificate',
  )
  expect((await runCopy(lone.replace('hunter2', 'hunter3'), to, ...ca)).err).toContain('WRONGPASS')
  vi.stubEnv('QUORATE_FROM_PASSWORD', 'hunter2')
  onTestFinished(() => void vi.unstubAllEnvs())
  expect(await runCopy(`rediss://127.0.0.1:${tlsPort}`, to, ...ca)).toMatchObject({ code: 0, identical: 1 })
})

test('the members of a huge sorted set are written by few commands', async () => {
  const [source, target] = [await startRedis(), await startRedis()]
  await source.redis.eval(
    "for at = 1, 100000 do redis.call('ZADD', 'board', at % 999, 'player:' .. at) end",
    0,
  )
  expect(await runCopy(source.url, target.url)).toMatchObject({ code: 0, identical: 1 })
  expect(await target.redis.zcard('board')).toBe(100_000)
  expect(await target.redis.info('commandstats')).toContain('cmdstat_zadd:calls=2,')
})

test('a user without a password in the URL reaches a server that needs none', async () => {
  const { url, redis } = await startRedis()
  await redis.set('key', 'value')
  const from = url.replace('//', '//default@')
  expect(await runCopy(`${from}/0`, `${url}/1`)).toMatchObject({ code: 0, copied: 1 })
})

test('a cluster with client certificates, and one certificate for its name, is copied in both directions', async () => {
  const authority = await createAuthority({ name: 'ca', days: 1 })
  const filesOf = async (name: string, signer = authority): Promise<[string, string]> => {
    const { cert, key } = await createCertificate(signer, { name, hosts: [name], days: 1 })
    return [fileWith(`${name}.pem`, cert), fileWith(`${name}.key`, key)]
  }
  const [[cert, key], client] = [await filesOf('localhost'), await filesOf('client')]
  const stranger = await filesOf('stranger', await createAuthority({ name: 'other', days: 1 }))
  const [ca, port] = [fileWith('cluster-ca.pem', authority.cert), await freePort()]
  const { redis } = await startRedis(
    ...`--cluster-enabled yes --cluster-port ${await freePort()} --cluster-announce-ip 127.0.0.1 --tls-cluster yes`.split(
      ' ',
    ),
    '--tls-port',
    String(port),
    '--tls-cert-file',
    cert,
    '--tls-key-file',
    key,
    '--tls-ca-cert-file',
    ca,
  )
  await send(redis, 'CLUSTER ADDSLOTSRANGE 0 16383')
  await vi.waitFor(async () => expect(await redis.cluster('INFO')).toContain('cluster_state:ok'), WAIT)
  await redis.set('key', 'value')
  const [url, quorate] = [`valkeys://localhost:${port}`, await startQuorate()]
  const flags = (end: string, [one, its]: string[]) => [
    `--${end}-ca`,
    ca,
    `--${end}-cert`,
    one,
    `--${end}-key`,
    its,
  ]
  const errorOf = async (from: string, ...given: string[]) => (await runCopy(from, quorate.url, ...given)).err
  expect(await errorOf(url, '--from-ca', ca)).toMatch(
    /: the server asks for a client certificate.*--from-cert and --from-key/s,
  )
  expect(await errorOf(url, ...flags('from', stranger))).toContain('does not accept the client certificate')
  expect(await errorOf(url, ...flags('from', [client[0], key]))).toContain('cannot use --from-cert')
  expect(await errorOf(`rediss://127.0.0.1:${port}`, ...flags('from', client))).toContain(
    'as its certificate does',
  )
  expect(await runCopy(url, quorate.url, ...flags('from', client))).toMatchObject({ code: 0, copied: 1 })
  await quorate.redis.set('key', 'changed')
  expect(await runCopy(quorate.url, url, '--mirror', ...flags('to', client))).toMatchObject({
    code: 0,
    copied: 1,
  })
})

test('a user with only +@read copies database 0, and learns what it lacks for others', async () => {
  const [{ port, redis }, { url: to }] = [await startRedis(), await startQuorate()]
  await send(redis, 'SET a 1\nHSET b f 1\nXADD c * f 1\nACL SETUSER reader on >secret ~* +@read')
  const from = `redis://reader:secret@127.0.0.1:${port}`
  for (const url of [from, `${from}/1`])
    expect(await runCopy(url, to)).toMatchObject({ code: 1, err: expect.stringMatching(/NOPERM.*\+select/s) })
  expect(await runCopy(`${from}/0`, to)).toMatchObject({ code: 0, copied: 3, identical: 3 })
})

function endOf({ url, port }: Server, ...numbers: number[]): MirrorEnd {
  const databases = new Map(numbers.map((db) => [db, new Redis(port, '127.0.0.1', { db })]))
  onTestFinished(() => {
    for (const client of databases.values()) client.disconnect()
  })
  return { url, databases }
}

test.each(['from', 'to'])('a mirror %s Redis makes the selection equal', async (direction) => {
  const [redis, quorate] = [endOf(await startRedis(), 0, 1), endOf(await startQuorate(), 0, 1)]
  await (direction === 'from' ? checkMirror(redis, quorate, 10, true) : checkMirror(quorate, redis, 6))
})

test('a mirror between a Redis Cluster and Quorate makes the selection equal, and deletes nothing while a slot moves', async () => {
  const [{ one, other, cluster }, quorate] = [await startCluster(), await startQuorate()]
  const end = { url: one.url, databases: new Map([[0, cluster]]) }
  await checkMirror(end, endOf(quorate, 0), 5, true)
  await checkMirror(endOf(quorate, 0), end, 5)

  await Promise.all([one, other, quorate].map(({ redis }) => redis.flushall()))
  await Promise.all([
    cluster.set('a', 'stays'),
    cluster.set('b', 'moves'),
    quorate.redis.mset('b', 'old', 'ended', 'session'),
  ])
  const [from, to] = [await one.redis.cluster('MYID'), await other.redis.cluster('MYID')]
  await send(other.redis, `CLUSTER SETSLOT 3300 IMPORTING ${from}`)
  await send(one.redis, `CLUSTER SETSLOT 3300 MIGRATING ${to}\nMIGRATE 127.0.0.1 ${other.port} b 0 60000`)
  expect(await runCopy(one.url, quorate.url, '--mirror')).toMatchObject({
    code: 1,
    deleted: 0,
    mirrorFailures: [expect.stringContaining('FLUSHDB')],
  })
  for (const { redis } of [other, one]) await send(redis, `CLUSTER SETSLOT 3300 NODE ${to}`)
  expect(await runCopy(one.url, quorate.url, '--mirror', '--check')).toMatchObject({
    code: 0,
    missingCommands: [],
  })
  expect(await runCopy(one.url, quorate.url, '--mirror')).toMatchObject({ code: 0, deleted: 1 })
  expect(await quorate.redis.mget('a', 'b', 'ended')).toEqual(['stays', 'moves', null])
})

test('a mirror back to Redis deletes keys whose names Quorate cannot have', async () => {
  const [quorate, { url, redis }] = [await startQuorate(), await startRedis()]
  await Promise.all([
    quorate.redis.set('key', 'value'),
    redis.mset('', 'no name', 'k'.repeat(16_385), 'long name'),
  ])
  expect(await runCopy(quorate.url, url, '--mirror')).toMatchObject({ code: 0, deleted: 2 })
})

test('one URL of a Redis Cluster reaches the keys of all its primaries, in both directions', async () => {
  const [{ one, other, cluster }, quorate] = [await startCluster(), await startQuorate()]
  await Promise.all(Array.from({ length: 50 }, (_, at) => cluster.sadd(`{}set:${at}`, at)))
  expect(await runCopy(one.url, quorate.url)).toMatchObject({ code: 0, copied: 50 })
  await Promise.all([one.redis.flushall(), other.redis.flushall()])
  expect(await runCopy(quorate.url, other.url)).toMatchObject({ code: 0, copied: 50 })
  expect(await cluster.smembers('{}set:7')).toEqual(['7'])
})

test('a user without INFO, MEMORY and DBSIZE copies its prefix from all databases', async () => {
  const [{ port, redis }, quorate] = [await startRedis('--databases', '4'), await startQuorate()]
  await send(
    redis,
    `ACL SETUSER app on >secret ~app:* +@all -info -memory -dbsize
    HSET app:hash field value
    SET other value
    SELECT 3
    RPUSH app:list element`,
  )
  expect(
    await runCopy(`redis://app:secret@127.0.0.1:${port}`, quorate.url, '--prefix', 'app:'),
  ).toMatchObject({
    code: 0,
    identical: 2,
    warnings: expect.arrayContaining([expect.stringContaining('refuses INFO')]),
  })
  await send(redis, 'ACL SETUSER app -scan')
  const { err } = await runCopy(`redis://app:secret@127.0.0.1:${port}`, quorate.url)
  expect(err).toContain(`${port}, database 0: cannot list the keys: NOPERM`)
})

test('a Sentinel is refused, a replica is refused as the target, and a replica without its primary gets a warning', async () => {
  const [replica, quorate] = [await startRedis(), await startQuorate()]
  await send(replica.redis, `REPLICAOF 127.0.0.1 ${await freePort()}`)
  expect(await runCopy('--check', quorate.url, replica.url)).toMatchObject({
    code: 1,
    err: expect.stringContaining('is a replica'),
  })
  expect((await runCopy(replica.url, quorate.url)).warnings).toEqual([
    expect.stringContaining('without a link'),
    expect.stringContaining('no key was found'),
  ])

  const port = await freePort()
  await spawnRedis([fileWith('sentinel.conf', `bind 127.0.0.1\nport ${port}\n`), '--sentinel'], 'Sentinel ID')
  expect(await runCopy(`redis://127.0.0.1:${port}`, quorate.url)).toMatchObject({
    code: 1,
    err: expect.stringContaining('is a Sentinel'),
  })
})

test('--check --mirror counts only new keys against the free memory, and warns if they may not fit beside the old ones', async () => {
  const [{ url, redis }, quorate] = [await startRedis(), await startQuorate(16_777_216)]
  await redis.setrange('old', 500_000, 'x')
  const nearlyFull = async (to: string): Promise<string> => {
    expect(await runCopy(url, to)).toMatchObject({ code: 0 })
    return startProxy(Number(new URL(to).port), {
      INFO: async (_, forward) => {
        // The copy would follow CLUSTER SLOTS past the proxy.
        const info = String(await forward()).replace('redis_mode:cluster', 'redis_mode:standalone')
        return info.replace(
          /^used_memory:\d+/m,
          `used_memory:${/^maxmemory:(\d+)/m.exec(info)?.[1] - 100_000}`,
        )
      },
    })
  }
  const [evicting, plain] = [await nearlyFull(quorate.clusterUrl), await nearlyFull(quorate.url)]
  const check = (to: string) => runCopy('--check', '--mirror', url, to)
  for (const to of [evicting, plain]) expect(await check(to)).toMatchObject({ code: 0, warnings: [] })
  await redis.setrange('new', 200_000, 'x')
  expect(await check(evicting)).toMatchObject({ code: 1, exceededLimits: [expect.stringContaining('free')] })
  expect(await check(plain)).toMatchObject({ warnings: [expect.stringMatching(/too full.*FLUSHDB/)] })
})

test('a queue gets a warning only in a database that may evict it', async () => {
  const [{ url, redis }, quorate] = [await startRedis(), await startQuorate(20_000_000)]
  await redis.rpush('jobs', 'job')
  const warningsOf = async (to: string) => (await runCopy(url, to)).warnings
  expect([await warningsOf(quorate.clusterUrl), await warningsOf(quorate.url)]).toEqual([
    [expect.stringContaining('may evict')],
    [],
  ])
})
