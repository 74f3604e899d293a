// Runs an embedded node, the client and the command of the package on Deno and on Bun.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { createInterface } from 'node:readline'
import { outputOf } from '../../shared/os/restartable-process.ts'
import { installInto } from './package.ts'
import { expectText, type Scenario, writeProgram } from './scenario.ts'

const COMMAND = 'node_modules/quorate/dist/quorate.cjs'
const TIMEOUT_MS = 120_000

/** Prints the endpoint of a node, and stops the node when the standard input ends. */
const SERVER = `import { createNode } from 'quorate/node'
  const node = createNode({ name: 'n1', dataDirectory: 'data' })
  await node.start()
  console.log(node.endpoint)
  process.stdin.on('end', () => node.stop()).resume()`

/** Unlike a client beside its node, this client uses a socket. */
const CLIENT = `import { connect } from 'quorate'
  const cache = await connect(process.argv[2], { timeout: 60_000 })
  console.log(await cache.get('key'), await cache.get('other'))
  await cache.close()`

export const runtimeScenarios: Record<string, Scenario> = {
  'another runtime: Deno': (folder, file) => runOn(folder, file, 'deno', ['run', '--allow-all']),
  'another runtime: Bun': (folder, file) => runOn(folder, file, 'bun', ['--no-install']),
}

async function runOn(folder: string, file: string, name: string, flags: readonly string[]): Promise<void> {
  mkdirSync(folder)
  // The runtime's install script puts its binary in place.
  writeFileSync(path.join(folder, '.npmrc'), `allow-scripts=${name}\n`)
  await installInto(folder, file, name)
  const runtime = path.join(folder, 'node_modules/.bin', name)
  const env = { ...process.env, DENO_NO_UPDATE_CHECK: '1', DO_NOT_TRACK: '1', NO_COLOR: '1' }
  const options = { cwd: folder, env, timeout: TIMEOUT_MS }
  const run = (...args: string[]): Promise<string> => outputOf(runtime, [...flags, ...args], options)

  writeProgram(folder)
  expectText(await run('program.mjs'), /^value\n$/)

  // The second node opens the directory of the first.
  writeFileSync(path.join(folder, 'server.mjs'), SERVER)
  writeFileSync(path.join(folder, 'client.mjs'), CLIENT)
  const server = spawn(runtime, [...flags, 'server.mjs'], { ...options, stdio: ['pipe', 'pipe', 'inherit'] })
  const exit = once(server, 'exit')
  try {
    const first = await createInterface(server.stdout)[Symbol.asyncIterator]().next()
    if (first.done === true) throw new Error('the node ended before it served')
    await run(COMMAND, 'set', 'other', 'text', '--endpoints', first.value)
    expectText(await run('client.mjs', first.value), /^value text\n$/)
  } finally {
    server.stdin.end()
    await exit
  }
  if (server.exitCode !== 0) throw new Error(`the node ended with ${server.signalCode ?? server.exitCode}`)
}
