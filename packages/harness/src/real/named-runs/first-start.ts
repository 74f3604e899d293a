// Starts two nodes with the same name simultaneously on one empty directory, each in its own PID namespace, like two containers on a new
// volume. One node must serve and the other must be refused. A write that the surviving node acknowledges must survive its restart.
import { type Cache, connect } from '@quorate/client'
import { spawn } from 'node:child_process'
import { mkdirSync } from 'node:fs'
import os from 'node:os'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { checkRun } from '../command-line/check-run.ts'
import { count, location } from '../../shared/command-line/flags.ts'
import type { NamedRun } from '../../shared/command-line/named-run.ts'
import { freePorts } from '../processes/free-ports.ts'
import { hasNamespaces, NamespacedProcess } from '../processes/namespaced-process.ts'
import { printLine, progress } from '../../shared/command-line/output.ts'
import { killAtExit } from '../../shared/os/restartable-process.ts'
import { removeWorkDirectory } from '../processes/work-directory.ts'
import { launcher as ownLauncher } from '../store/quorate-serve.ts'

const DECIDED_WITHIN_MS = 60_000
const PROGRESS_ROUNDS = 20
const KEY = 'acknowledged'

export const firstStart: NamedRun = checkRun({
  name: 'first-start',
  about: 'start two nodes on one empty volume at once: one must serve, the other must be refused',
  flags: {
    rounds: count('number of attempts', 200),
    busy: count('number of cores to keep busy with background load', 2, 0),
    launcher: location('bin/quorate.js of another build to test', ownLauncher),
  },
  check: async ({ rounds, busy, launcher }, directory) => {
    const isNamespaced = hasNamespaces()
    if (!isNamespaced) progress('PID namespaces are unavailable (they need root); using plain processes')
    for (let core = 0; core < busy; core += 1) keepCoreBusy()
    const failures: string[] = []
    for (let round = 1; round <= rounds; round += 1) {
      const data = path.join(directory, `round-${round}`)
      mkdirSync(data)
      const faults = await startTwo({ data, launcher, isNamespaced })
      if (faults.length === 0) removeWorkDirectory(data)
      else failures.push(`round ${round}: ${faults.join('; ')}`)
      if (faults.length > 0) progress(failures.at(-1) ?? '')
      if (round % PROGRESS_ROUNDS === 0) progress(`${round} rounds, ${failures.length} failed`)
    }
    printLine(`${rounds} rounds of two simultaneous first starts, ${failures.length} failed`)
    return failures
  },
})

interface Round {
  /** The data directory that both nodes try to use. */
  readonly data: string
  readonly launcher: string
  readonly isNamespaced: boolean
}

/** Starts a child that busy-loops until this process exits. */
function keepCoreBusy(): void {
  const spinner = spawn(process.execPath, ['-e', 'for (;;);'], { stdio: 'ignore' })
  // At the lowest priority, the spinner only uses CPU time that would otherwise be idle.
  if (spinner.pid !== undefined) os.setPriority(spinner.pid, os.constants.priority.PRIORITY_LOW)
  killAtExit(spinner)
}

/** Starts two nodes on one directory, and returns the problems found. */
async function startTwo(round: Round): Promise<string[]> {
  const ports = await freePorts(4)
  const portPairs = [ports.slice(0, 2), ports.slice(2)] as const
  const [one, other] = portPairs.map((portPair) => startNode(round, portPair)) as [
    NamespacedProcess,
    NamespacedProcess,
  ]
  try {
    const first = await Promise.race([
      one.ended.then((ended) => ({ ended, survivor: other, portPair: portPairs[1] })),
      other.ended.then((ended) => ({ ended, survivor: one, portPair: portPairs[0] })),
      sleep(DECIDED_WITHIN_MS, null, { ref: false }),
    ])
    if (first === null) return ['neither node was refused']
    const { ended, survivor, portPair } = first
    const faults = /\(IN_USE\)/.test(ended.output) ? [] : [`one node exited with ${lastLine(ended.output)}`]
    return [...faults, ...(await checkDurability(round, survivor, portPair))]
  } finally {
    await Promise.all([one.kill(), other.kill()])
  }
}

/** Checks that the surviving node accepts a write, shuts down cleanly, and still has the write after a restart. */
async function checkDurability(
  round: Round,
  survivor: NamespacedProcess,
  portPair: readonly number[],
): Promise<string[]> {
  const { data } = round
  const written = await queryNode(survivor, portPair, (cache) => cache.set(KEY, data))
  if (written instanceof Error) return [`the surviving node is not serving: ${written.message}`]
  const deleted = survivor.deletedFiles(data)
  const faults =
    deleted.length === 0 ? [] : [`${deleted.length} open files of the surviving node were deleted`]
  const { code, output } = await survivor.stop()
  if (code !== 0) faults.push(`the surviving node exited with ${code}: ${lastLine(output)}`)
  const restarted = startNode(round, portPair)
  try {
    const found = await queryNode(restarted, portPair, (cache) => cache.get(KEY))
    if (found instanceof Error) faults.push(`the surviving node failed to restart: ${found.message}`)
    else if (found !== data) faults.push('THE ACKNOWLEDGED WRITE IS LOST')
  } finally {
    await restarted.kill()
  }
  return faults
}

/** Sends a request to a single node. Returns the result, or an error if the node exits or the request fails. */
async function queryNode<Result>(
  node: NamespacedProcess,
  [port]: readonly number[],
  request: (cache: Cache) => Promise<Result>,
): Promise<Result | Error> {
  const answer = async (): Promise<Result | Error> => {
    try {
      const cache = await connect(`127.0.0.1:${port}`, { timeout: DECIDED_WITHIN_MS })
      try {
        return await request(cache)
      } finally {
        await cache.close()
      }
    } catch (error) {
      return error instanceof Error ? error : new Error(String(error))
    }
  }
  return Promise.race([answer(), node.ended.then(({ output }) => new Error(lastLine(output)))])
}

function startNode(
  { data, launcher, isNamespaced }: Round,
  [client, peer]: readonly number[],
): NamespacedProcess {
  const address = `127.0.0.1:${peer}`
  const flags = ['--id', 'n1', '--data', data, '--shards', '1', '--bootstrap', `n1=${address}`]
  const listen = ['--listen', `127.0.0.1:${client}`, '--peer-listen', address]
  return new NamespacedProcess([process.execPath, launcher, 'serve', ...flags, ...listen], isNamespaced)
}

function lastLine(output: string): string {
  return output.trimEnd().split('\n').at(-1) ?? ''
}
