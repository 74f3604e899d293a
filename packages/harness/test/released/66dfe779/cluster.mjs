// A cluster of three with all ports of `quorate dev`: says where it is, and ends in order when its input does.
import assert from 'node:assert/strict'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { freePorts, start } from '../507e88b/quorate.mjs'

const data = mkdtempSync(path.join(tmpdir(), 'quorate-released-'))
// Above the ports of clients are those of Redis clients (50), Redis cluster clients (75), peers (100), operators (200), and the page (299).
const [port] = await freePorts(
  ...[0, 50, 75, 100, 200].flatMap((above) => [0, 1, 2].map((node) => above + node)),
  299,
)
const dev = start(['dev', '--shards', '4', '--max-bytes', '256MiB', '--port', `${port}`, '--data', data])
while (!dev.out.includes('\n') && dev.ended === null) await new Promise((resolve) => setTimeout(resolve, 20))
const [, endpoints] = /^ready quorate:\/\/(?<endpoints>\S+)$/m.exec(dev.out) ?? assert.fail(dev.err)
console.log(endpoints)

for await (const _ of process.stdin);
dev.child.kill('SIGTERM')
assert.equal(await dev.exit, 0, dev.err)
rmSync(data, { recursive: true })
