// Records as etcd 3.4, Consul 1.7 and Workers KV write them give the bytes that these stores held, or a refusal before the first write.
import { expect, test } from 'vitest'
import { CLOCK, imported, openStored } from '../support/stored-cache.ts'

const bytes = Uint8Array.of(0xff, 0, 1)
const hello = new TextEncoder().encode('hello')
const held = { 'app/bin': bytes, 'app/empty': new Uint8Array(0), 'app/name': hello }

const etcd = `{"key":"YXBwL2Jpbg==","create_revision":5,"mod_revision":5,"version":1,"value":"/wAB"}
{"key":"YXBwL2VtcHR5","create_revision":4,"mod_revision":4,"version":1}
{"key":"YXBwL25hbWU=","create_revision":2,"mod_revision":2,"version":1,"value":"aGVsbG8="}
`
const leased =
  '{"key":"YXBwL2xlYXNlZA==","create_revision":6,"mod_revision":6,"version":1,"value":"eA==","lease":1353510793330981129}\n'
const consulApi = `{"LockIndex":0,"Key":"app/bin","Flags":0,"Value":"/wAB","CreateIndex":11,"ModifyIndex":11}
{"LockIndex":0,"Key":"app/empty","Flags":0,"Value":null,"CreateIndex":9,"ModifyIndex":9}
{"LockIndex":0,"Key":"app/name","Flags":0,"Value":"aGVsbG8=","CreateIndex":7,"ModifyIndex":7}
`
const consulExport = `{"key":"app/bin","flags":0,"value":"/wAB"}
{"key":"app/empty","flags":0,"value":""}
{"key":"app/name","flags":0,"value":"aGVsbG8="}
`
const withMember = (member: string): string => consulExport.replaceAll('"flags":0', member)
const asArray = (lines: string): string => `[${lines.trim().replaceAll('\n', ',')}]`

test.each([
  ['etcdctl', etcd],
  ["etcd's gateway", etcd.replaceAll(/:(\d+)/g, ':"$1"')],
  ['etcd in camel case', etcd.replaceAll('_revision', 'Revision')],
  ["Consul's HTTP API", consulApi],
  ['Workers KV', withMember('"base64":true')],
  ['a tool that names the encoding', withMember('"Encoding":"BASE64"')],
  [
    'a table with an encoding',
    'key,value,encoding\napp/bin,_wAB,base64url\napp/empty,,hex\napp/name,68656C6C6F,hex\n',
  ],
  ['a table with a flag', 'key;base64;value\napp/bin;TRUE;/wAB\napp/empty;t;\napp/name;1;aGVsbG8=\n'],
])('the records of %s are imported as bytes', async (_, file) => {
  const target = openStored()
  expect(await imported(target, file)).toMatchObject({ code: 0, err: '' })
  expect(target.values()).toEqual(held)
})

test.each([
  ['"base64":false', /^$/],
  ['"encoding":"utf-8"', /^$/],
  ['"flags":0,"base64":false', /the field "flags" is ignored/],
  ['"encoding":"embstr"', /the encoding "embstr" is ignored/],
  ['"base64":"aGk="', /the field "base64" is ignored/],
])('a value beside %s stays text', async (member, warning) => {
  const target = openStored()
  const { code, err } = await imported(target, withMember(member))
  expect([code, err]).toEqual([0, expect.stringMatching(warning)])
  expect(target.values()).toMatchObject({ 'app/name': 'aGVsbG8=' })
})

test('a file with flags is not from Consul if any value is not base64', async () => {
  const target = openStored()
  expect((await imported(target, `${consulExport}{"key":"a","flags":0,"value":"x y"}\n`)).code).toBe(0)
  expect(target.values()).toMatchObject({ 'app/name': 'aGVsbG8=', a: 'x y' })
})

test.each([
  [`jq -c '{key, value, base64: true}'`, consulExport],
  [`jq -c '.[] | {key, value, base64: true}'`, asArray(consulExport)],
  [`jq -c '.[]' FILE`, asArray(consulApi)],
  [`jq -c '.kvs[]'`, `{"header":{"cluster_id":1,"revision":6},"kvs":${asArray(etcd)},"count":3}\n`],
  ['line 4: the key has a lease of etcd', etcd + leased],
  [`!= 0)' FILE | quorate import - --ttl DURATION; jq -c 'select((.lease`, etcd + leased],
  ['line 3: the line is a record of etcd, but "hello" is not base64', etcd.replace('aGVsbG8=', 'hello')],
  ['line 3: the line is a record of Consul, but "hello"', consulApi.replace('aGVsbG8=', 'hello')],
  ['line 1: the encoding "gzip+base64" is not known', withMember('"encoding":"gzip+base64"')],
])('an import stops with %s, and writes nothing', async (message, file) => {
  const target = openStored()
  const { code, err } = await imported(target, file)
  expect(err).toContain(message)
  expect([code > 0, target.kept.size]).toEqual([true, 0])
})

test('a line whose value is not in its declared encoding is refused', async () => {
  const target = openStored()
  const { code, err } = await imported(target, 'key,value,encoding\na,hello,base64\nb,6g,hex\n')
  expect([code, err.match(/says that its value is \w+/g)?.length, target.kept.size]).toEqual([1, 2, 0])
})

test('a key with a lease of etcd is imported with --ttl', async () => {
  const target = openStored()
  expect((await imported(target, leased, '--ttl', '1m')).code).toBe(0)
  expect(target.kept.get('app/leased')?.expiresAt).toBe(CLOCK + 60_000)
})

test('an entry of Workers KV keeps its expiration, and its expiration_ttl takes precedence', async () => {
  const target = openStored()
  const expiration = CLOCK / 1_000 + 600
  const records = [
    { key: 'a', value: 'x', expiration },
    { key: 'b', value: 'x', expiration, expiration_ttl: 60 },
  ]
  await imported(target, records.map((record) => `${JSON.stringify(record)}\n`).join(''))
  expect(target.kept.get('a')?.expiresAt).toBeCloseTo(CLOCK + 600_000, -4)
  expect(target.kept.get('b')?.expiresAt).toBe(CLOCK + 60_000)
})
