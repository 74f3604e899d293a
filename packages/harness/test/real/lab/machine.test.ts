import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { expect, onTestFinished, test, vi } from 'vitest'
import { type Command, Machine } from '../../../src/shared/lab/machine.ts'
import { restartIfOutOfSpace } from '../../../src/real/lab/real-disks.ts'
import { isStopped } from '../../../src/real/lab/real-lab.ts'

const lasting: Command = {
  program: process.execPath,
  arguments: ['-e', 'console.log(process.pid); setInterval(() => {}, 1_000)'],
}

function isAlive(pid: number): boolean {
  try {
    return process.kill(pid, 0)
  } catch {
    return false
  }
}

function openMachine(): Machine {
  const directory = mkdtempSync(path.join(tmpdir(), 'quorate-machine-'))
  const logFile = path.join(directory, 'log')
  const machine = new Machine({
    name: 'n1',
    disk: { kind: 'folder', directory, dispose: () => {} },
    logFile,
    addresses: {},
    prefix: [],
  })
  onTestFinished(async () => {
    await machine.kill()
    rmSync(directory, { recursive: true })
  })
  return machine
}

test('a companion process of a node is paused, resumed and killed together with the node', async () => {
  const machine = openMachine()
  machine.install({ ...lasting, beside: lasting })
  machine.start()
  const pids = await vi.waitUntil(
    () => {
      const lines = readFileSync(machine.logFile, 'utf8').split('\n').slice(0, -1)
      return lines.length === 2 ? lines.map(Number) : null
    },
    { timeout: 10_000 },
  )
  expect(pids).toContain(machine.pid)
  machine.signal('SIGSTOP')
  await vi.waitUntil(() => pids.every((pid) => isStopped(pid)), { timeout: 10_000 })
  machine.signal('SIGCONT')
  await vi.waitUntil(() => !pids.some((pid) => isStopped(pid)), { timeout: 10_000 })
  expect(await machine.kill()).toBe(true)
  expect(pids.filter(isAlive)).toEqual([])
})

test.each([
  ['halts for lack of space is started again', 'echo halted: No space left on device; exit 1', true],
  ['halts for another reason stays down', 'echo halted: an invariant broke; exit 7', false],
  ['is killed stays down', 'echo warning: No space left on device; kill -9 $$', false],
])('after a full disk, a node that %s', async (_, script, isRestarted) => {
  const machine = openMachine()
  machine.install({ program: 'sh', arguments: ['-c', script] })
  machine.start()
  machine.install(lasting)
  await restartIfOutOfSpace(machine)
  expect(machine.running).toBe(isRestarted)
})
