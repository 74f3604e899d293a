// Nodes inside an application's own processes, with nothing but what a user writes.
import { type ChildProcessByStdio, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Readable, Writable } from 'node:stream'
import { afterAll, afterEach, expect, it } from 'vitest'
import { freePorts } from '../../src/real/processes/free-ports.ts'

/** Counts once for each line of its input, under a lock, and prints the count as its watch reports it. */
const APPLICATION = `
import { connect } from '@quorate/client'
import { createNode } from '@quorate/node'
import { createInterface } from 'node:readline'
const node = createNode(JSON.parse(process.argv[1]))
await node.start()
const cache = await connect(node.endpoint, { timeout: 30_000 })
for await (const _ of createInterface({ input: process.stdin })) {
  const watch = cache.watch({ key: 'count' })
  await watch.ready
  await cache.lock('counting', () => cache.incr('count'))
  for await (const { value } of watch) {
    console.log(value)
    break
  }
}
await cache.close()
await node.stop()
`

class Application {
  readonly #child: ChildProcessByStdio<Writable, Readable, null>
  readonly #lines: AsyncIterator<string>
  readonly #exit: Promise<unknown[]>

  constructor(options: object) {
    const args = ['--input-type=module', '-e', APPLICATION, JSON.stringify(options)]
    this.#child = spawn(process.execPath, args, {
      cwd: path.resolve(import.meta.dirname, '../..'),
      stdio: ['pipe', 'pipe', 'inherit'],
    })
    this.#exit = once(this.#child, 'exit')
    this.#lines = createInterface({ input: this.#child.stdout })[Symbol.asyncIterator]()
  }

  async count(): Promise<number> {
    this.#child.stdin.write('count\n')
    const line = await this.#lines.next()
    return Number(line.value)
  }

  async end(signal?: NodeJS.Signals): Promise<unknown> {
    if (signal === undefined) this.#child.stdin.end()
    else this.#child.kill(signal)
    const [code] = await this.#exit
    return code
  }
}

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-embedded-'))
const applications: Application[] = []
afterEach(async () => {
  await Promise.all(applications.splice(0).map((application) => application.end('SIGKILL')))
})
afterAll(() => rmSync(directory, { recursive: true }))

function launch(options: object): Application {
  const application = new Application(options)
  applications.push(application)
  return application
}

it('three embedded nodes form a cluster that survives the kill and restart of one process', async () => {
  const ports = await freePorts(6)
  const address = (at: number): string => `127.0.0.1:${ports[at]}`
  const names = ['n1', 'n2', 'n3']
  const bootstrap = names.map((name, at) => ({ name, address: address(at) }))
  const plans = names.map((name, at) => ({
    name,
    dataDirectory: path.join(directory, name),
    peerListen: address(at),
    listen: address(at + 3),
    bootstrap,
    shards: 1,
  }))
  const [first, second, third] = plans.map(launch)
  expect(await first?.count()).toBe(1)
  expect(await second?.count()).toBe(2)
  expect(await third?.count()).toBe(3)

  await first?.end('SIGKILL')
  expect(await second?.count()).toBe(4)
  const again = launch(plans[0] ?? {})
  expect(await again.count()).toBe(5)
  expect(await third?.count()).toBe(6)
})

it('a single embedded node keeps its data across a stop and a kill, on any port', async () => {
  const options = { name: 'n1', dataDirectory: path.join(directory, 'alone') }
  const first = launch(options)
  expect(await first.count()).toBe(1)
  expect(await first.end()).toBe(0)
  const second = launch(options)
  expect(await second.count()).toBe(2)
  await second.end('SIGKILL')
  expect(await launch(options).count()).toBe(3)
})
