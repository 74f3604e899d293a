// A closed cluster, from an empty folder: certificates, tokens with rights, and who gets in.
import assert from 'node:assert/strict'
import { mkdtempSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { Agent, get } from 'node:https'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connect, QuorateError } from 'quorate'
import { createNode } from 'quorate/node'
import { answerOf, freePorts, quorate, start } from '../support/quorate.mjs'
import { expectShape } from '../support/shape.mjs'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
const at = (...names) => path.join(directory, ...names)
const certs = ['--dir', at('certs')]
const made = await quorate(['certificate', 'authority', ...certs, '--days', '30'])
assert.deepEqual([made.code, made.out.split('\n')[0]], [0, at('certs/ca.pem')], made.err)
assert.equal((await quorate(['certificate', 'node', 'n1', '--hosts', '127.0.0.1', ...certs])).code, 0)
const ca = at('certs/ca.pem')
const cert = at('certs/n1.pem')
const key = at('certs/n1-key.pem')

const [listen, peer, http, second] = (await freePorts(0, 1, 2, 3)).map((port) => `127.0.0.1:${port}`)
const files = ['--tls-cert', cert, '--tls-key', key, '--tls-ca', ca]
const place = ['--data', at('n1'), '--listen', listen, '--peer-listen', peer, '--http', http]
const first = ['--bootstrap', `n1=${peer}`, '--shards', '2']
const node = start(['serve', '--id', 'n1', ...place, ...first, ...files, '--tokens', '--log-format', 'json'])

// The first token is made with the one that the node keeps.
const env = { QUORATE_ENDPOINTS: listen, QUORATE_TLS_CA: ca }
Object.assign(process.env, env, { QUORATE_TOKEN_FILE: at('n1/admin-token') })
while ((await quorate(['token', 'list'])).code !== 0) assert.equal(node.ended, null, node.err)
const me = await answerOf(['token', 'create', 'me', '--rights', 'read,write,admin'])
expectShape(me, { name: 'me', secret: 'string', rights: ['string'], prefixes: 'object' })
process.env.QUORATE_TOKEN_FILE = at('me.token')
writeFileSync(at('me.token'), `${me.secret}\n`, { mode: 0o600 })
const web = await answerOf(['token', 'create', 'web', '--rights', 'read,write', '--prefix', 'sessions:'])
assert.deepEqual(
  (await answerOf(['token', 'list'])).map(({ name, prefixes }) => [name, prefixes]),
  [
    ['me', []],
    ['web', ['sessions:']],
  ],
)
await answerOf(['set', 'greeting', 'hello'])

// A program, with its own token.
const refused = (error) =>
  error instanceof QuorateError && error.code === 'NOT_ALLOWED' && error.outcome === 'not-done'
const options = { tls: { ca }, timeout: 60_000 }
const cache = await connect(`quorates://${listen}`, { ...options, token: web.secret })
await cache.set('sessions:1', { user: 'ada' })
assert.deepEqual(await cache.get('sessions:1'), { user: 'ada' })
await assert.rejects(cache.get('greeting'), refused)
await assert.rejects(cache.admin.view(), refused)
const byUrl = await connect(`quorates://${me.secret}@${listen}`, { tls: { ca: readFileSync(ca, 'utf8') } })
assert.equal(await byUrl.get('greeting'), 'hello')
await assert.rejects(connect(`quorates://${listen}`, { ...options, timeout: 1_000 }), refused)

// Prometheus shows a token, a probe needs none.
const agent = new Agent({ ca: readFileSync(ca) })
const ask = (pathname, headers = {}) =>
  new Promise((resolve, reject) => {
    get(`https://${http}${pathname}`, { agent, headers }, (response) => {
      response.resume()
      resolve(response.statusCode)
    }).once('error', reject)
  })
assert.equal(await ask('/healthz'), 200)
assert.equal(await ask('/metrics'), 401)
assert.equal(await ask('/metrics', { authorization: `Bearer ${me.secret}` }), 200)

// A client whose token was revoked is refused.
const { revoked } = await answerOf(['token', 'revoke', 'web', '--yes'])
assert.deepEqual(revoked, ['web'])
while (!(await cache.get('sessions:1').then(() => false, refused)));
await Promise.all([cache, byUrl].map((one) => one.close()))
node.child.kill('SIGTERM')
assert.equal(await node.exit, 0, node.err)

// The same for a node inside of a program.
const embedded = createNode({
  name: 'n1',
  dataDirectory: at('embedded'),
  listen: second,
  advertise: `localhost:${second.split(':')[1]}`,
  shards: 1,
  replaceAfter: 300_000,
  allowOrigins: ['http://localhost:3000'],
  allowAdmin: true,
  tls: { cert, key, ca },
  tokens: { admin: 'of-my-own' },
})
await embedded.start()
assert.match(embedded.endpoint, /^quorates:\/\//)
assert.deepEqual([embedded.admits('of-my-own'), embedded.admits('another')], [true, false])
const inside = await connect(embedded.endpoint, { ...options, token: 'of-my-own' })
assert.equal((await inside.admin.view()).replaceAfterMs, 300_000)
await inside.close()
await embedded.stop()
rmSync(directory, { recursive: true })
