// The command, as a script calls it.
import { execFile, spawn } from 'node:child_process'
import { createServer } from 'node:net'

/** More at once would only wait for one another. */
const AT_ONCE = 3
const waiting = []
let underWay = 0

/** Its exit code and what it wrote; `json`: standard output, parsed. */
export async function quorate(args, env = {}) {
  if (underWay === AT_ONCE) await new Promise((resolve) => waiting.push(resolve))
  else underWay += 1
  try {
    return await run(args, env)
  } finally {
    const next = waiting.shift()
    if (next === undefined) underWay -= 1
    else next()
  }
}

function run(args, env) {
  return new Promise((resolve) => {
    const options = { env: { ...process.env, ...env }, maxBuffer: 2 ** 26 }
    execFile('quorate', args, options, (error, out, err) => {
      const code = error === null ? 0 : error.code
      resolve({ code, out, err, json: /^[[{]/.test(out) && code !== null ? parsed(out) : undefined })
    })
  })
}

/** With `-o json`, what it answers: it has to end with this code. */
export async function answerOf(args, code = 0) {
  const ended = await quorate([...args, '-o', 'json', '--timeout', '60s'])
  if (ended.code !== code) throw new Error(`quorate ${args.join(' ')} ended with ${ended.code}: ${ended.err}`)
  return ended.json
}

/** A process that goes on, what it has written so far, and its end. */
export function start(args, env = {}) {
  const child = spawn('quorate', args, { env: { ...process.env, ...env }, stdio: ['ignore', 'pipe', 'pipe'] })
  const running = { child, out: '', err: '', ended: null }
  child.stdout.on('data', (text) => (running.out += text))
  child.stderr.on('data', (text) => (running.err += text))
  running.exit = new Promise((resolve) => {
    child.once('close', (code) => resolve((running.ended = code)))
  })
  process.once('exit', () => child.kill('SIGKILL'))
  return running
}

/** Free ports of this machine that lie so far above one another, from some first one on. */
export async function freePorts(...above) {
  for (;;) {
    const first = 10_000 + Math.floor(Math.random() * 20_000)
    const ports = above.map((distance) => first + distance)
    if ((await Promise.all(ports.map(isFree))).every(Boolean)) return ports
  }
}

function isFree(port) {
  const server = createServer()
  return new Promise((resolve) => {
    server.once('error', () => resolve(false))
    server.listen({ port, host: '127.0.0.1', exclusive: true }, () => server.close(() => resolve(true)))
  })
}

function parsed(text) {
  try {
    return JSON.parse(text)
  } catch {
    return undefined
  }
}
