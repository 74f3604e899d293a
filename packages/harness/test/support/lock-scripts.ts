// Runs bash scripts that use `quorate lock` or util-linux's `flock`, and collects what they observe.
import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdirSync, mkdtempSync, readFileSync, symlinkSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import process from 'node:process'
import { createInterface } from 'node:readline'
import type { Duplex } from 'node:stream'
import type { Cache } from '@quorate/client'
import { vi } from 'vitest'
import { launcher } from '../../src/real/store/quorate-serve.ts'

export interface Script {
  /**
   * Runs in an empty directory. `"${LOCK[@]}" COMMAND` runs a command under the lock; `CLOSE`, `TRY` and `BRIEFLY` do so with `--close`,
   * without waiting, and with a short wait. The script and its jobs also have the commands in `commands` below.
   */
  readonly text: string
  /** The script gets a terminal. */
  readonly terminal?: true
  /** `sh` is BusyBox. */
  readonly busybox?: true
}

export interface Locker {
  /** Bash statements that define the arrays. */
  readonly preamble: string
  isHeld(): Promise<boolean>
  /** Takes the lock, and resolves with the function that releases it. */
  hold(): Promise<() => Promise<unknown>>
}

const DEADLINE_MS = 60_000

const commands = {
  /** Records an observation. */
  see: 'echo "$*" >> "$SEEN"',
  /** Waits for a file. It also ends when the test's directory is gone, so that a failed test leaves no process behind. */
  await: 'until [ -e "$1" ] || [ ! -e "$SEEN" ]; do sleep 0.05; done',
  /** Sends a request to the test, which `runScript` answers. */
  ask: 'echo "$*" >&8; read -r answer <&8; echo "$answer"',
  /** Types at the terminal. It gets no answer, which an `ask` that runs at the same time could read as its own. */
  press: 'echo "press $*" >&8',
  /** Records whether the lock is held. */
  look: 'see "$(ask state)"',
  /** Waits until the lock is free, and records that. */
  freed: 'see "$(ask free)"',
  /** Works until the file `go` exists. It records each signal, and goes on. */
  worker: `for s in TERM INT HUP; do trap "see worker got $s; touch signalled" $s; done
    touch begun; until [ -e go ] || [ ! -e "$SEEN" ]; do sleep 0.05; done; see worker ends; touch ended`,
  /** Prints the pid of the keeper of the wrapper with this pid. */
  keeper: `ps -A -ww -o pid= -o ppid= -o args= | awk -v wrapper="$1" '$2 == wrapper && /--lock-keeper/ { print $1 }'`,
}

const quoted = (...words: string[]): string =>
  words.map((word) => `'${word.replaceAll("'", `'\\''`)}'`).join(' ')

/** The `ttl` is so long that only a release frees the lock. `QUORATE` is the command without its `--`. */
export const quorateLocker = (cache: Cache, endpoint: string, name: string): Locker => ({
  preamble: `QUORATE=(${quoted(process.execPath, launcher, 'lock', name, '--endpoints', endpoint)} --timeout 60s --ttl 10m)
    LOCK=("\${QUORATE[@]}" --); CLOSE=("\${QUORATE[@]}" --close --)
    TRY=("\${QUORATE[@]}" --wait 0 --); BRIEFLY=("\${QUORATE[@]}" --wait 2s --)`,
  isHeld: async () => (await cache.get(name)) !== undefined,
  async hold() {
    const lock = await cache.lock(name, { ttl: 600_000 })
    return () => lock.release()
  },
})

export const flockLocker = (file: string): Locker => ({
  preamble: `FILE=${quoted(file)}; LOCK=(flock "$FILE"); CLOSE=(flock -o "$FILE")
    TRY=(flock -n "$FILE"); BRIEFLY=(flock -w 0.2 "$FILE")`,
  isHeld: async () => spawnSync('flock', ['-n', file, 'true']).status !== 0,
  async hold() {
    const holder = spawn('flock', [file, 'sh', '-c', 'echo; cat'])
    await once(holder.stdout, 'data')
    const closed = once(holder, 'close')
    return () => {
      holder.stdin.end()
      return closed
    }
  },
})

/** Resolves with the script's observations. `requests` adds words that `ask` understands. */
export async function runScript(
  root: string,
  { text, terminal, busybox }: Script,
  locker: Locker,
  requests: Readonly<Record<string, () => Promise<unknown>>> = {},
): Promise<string[]> {
  const cwd = mkdtempSync(path.join(root, 'script-'))
  const [bin, seen] = [path.join(cwd, 'bin'), path.join(cwd, 'seen')]
  mkdirSync(bin)
  for (const [name, body] of Object.entries(commands))
    writeFileSync(path.join(bin, name), `#!/bin/sh\n${body}\n`, { mode: 0o755 })
  if (busybox)
    symlinkSync(spawnSync('sh', ['-c', 'command -v busybox']).stdout.toString().trim(), `${bin}/sh`)
  writeFileSync(seen, '')
  writeFileSync(path.join(cwd, 'main'), `${locker.preamble}\n${text}\n`)
  // With `set -m` each background command gets a process group of its own, as at a prompt.
  const [program = '', ...words] = terminal
    ? ['script', '-qec', 'exec bash -c "set -m; . ./main"', '/dev/null']
    : ['bash', '-c', 'set -m; . ./main']
  const shell = spawn(program, words, {
    cwd,
    env: {
      ...process.env,
      PATH: `${bin}:${process.env['PATH']}`,
      SEEN: seen,
      NODE: process.execPath,
      SHELL: '/bin/sh',
    },
    stdio: ['pipe', 'pipe', 'pipe', 'ignore', 'ignore', 'ignore', 'ignore', 'ignore', 'pipe'],
    detached: true,
    timeout: DEADLINE_MS,
    killSignal: 'SIGKILL',
  })
  let output = ''
  for (const stream of [shell.stdout, shell.stderr]) stream?.on('data', (chunk) => (output += chunk))
  let release = async (): Promise<unknown> => {}
  const answers: Record<string, () => Promise<unknown>> = {
    state: async () => ((await locker.isHeld()) ? 'held' : 'free'),
    free: () =>
      vi
        .waitUntil(async () => !(await locker.isHeld()), { timeout: DEADLINE_MS / 2, interval: 50 })
        .then(
          () => 'free',
          () => 'held',
        ),
    hold: async () => void (release = await locker.hold()),
    release: () => release(),
    ...requests,
  }
  const channel = shell.stdio.at(8) as Duplex
  createInterface({ input: channel })
    .on('error', () => {})
    .on('line', (line) => {
      const [request = '', argument = ''] = line.split(' ')
      if (request === 'press')
        shell.stdin?.write({ '^C': '\u0003', '^Z': '\u001a' }[argument] ?? `${argument}\n`)
      else void answers[request]?.().then((answer) => channel.write(`${String(answer)}\n`))
    })
  const [, signal] = await once(shell, 'exit')
  await release()
  const observations = readFileSync(seen, 'utf8').split('\n').slice(0, -1)
  return signal === null ? observations : [...observations, `the script ended by ${signal}: ${output}`]
}
