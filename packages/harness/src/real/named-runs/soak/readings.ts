// Reads the memory, descriptors and files of the nodes and of this process, which holds the long-lived clients.
import { existsSync, readdirSync, readFileSync, rmSync, statSync } from 'node:fs'
import path from 'node:path'
import type { Machine } from '../../../shared/lab/machine.ts'
import { waitFor } from '../../../shared/lab/wait-for.ts'
import { anonymousBytes } from '../../processes/memory-use.ts'
import { dataDirectoryOf } from '../../store/quorate-serve.ts'
import { kindOfFile, type Reading } from './growth.ts'
import { type LiveMemory, measureLiveMemory, PROBE_FILE, PROBE_SIGNAL } from './live-memory.ts'

const KIB = 1_024
const MIB = 1_048_576
const PROBE_TIMEOUT_MS = 30_000

/** Returns the highest value of any node for each name, because leadership and its memory may move during the run. */
export async function readNodes(machines: readonly Machine[]): Promise<Reading[]> {
  const highest = new Map<string, Reading>()
  for (const machine of machines)
    for (const reading of await readNode(machine))
      if (reading.value >= (highest.get(reading.name)?.value ?? 0)) highest.set(reading.name, reading)
  return [...highest.values()]
}

export const readClients = (): Reading[] => readProcess('client', process.pid, measureLiveMemory())

async function readNode(machine: Machine): Promise<Reading[]> {
  const { pid } = machine
  if (pid === null) throw machine.unexpectedExitError()
  const file = path.join(machine.disk.directory, PROBE_FILE)
  rmSync(file, { force: true })
  process.kill(pid, PROBE_SIGNAL)
  if ((await waitFor(() => existsSync(file) || null, PROBE_TIMEOUT_MS)) === null)
    throw new Error(`${machine.name} did not report its memory:\n${machine.logTail()}`)
  const memory = JSON.parse(readFileSync(file, 'utf8')) as LiveMemory
  return [...readProcess('node', pid, memory), ...readFiles(dataDirectoryOf(machine))]
}

function readProcess(role: string, pid: number, { heapBytes, bufferBytes }: LiveMemory): Reading[] {
  return [
    { name: `${role} heap`, kind: 'heap', value: heapBytes / MIB },
    { name: `${role} buffers`, kind: 'memory', value: bufferBytes / MIB },
    { name: `${role} resident, without files`, kind: 'memory', value: anonymousBytes(pid) / MIB },
    { name: `${role} descriptors`, kind: 'count', value: readdirSync(`/proc/${pid}/fd`).length },
  ]
}

function readFiles(directory: string): Reading[] {
  const sizes = new Map<string, number>()
  for (const file of readdirSync(directory, { recursive: true, encoding: 'utf8' })) {
    const stats = statSync(path.join(directory, file), { throwIfNoEntry: false })
    const kind = kindOfFile(file)
    if (stats?.isFile() === true) sizes.set(kind, (sizes.get(kind) ?? 0) + stats.size)
  }
  return [...sizes].map(([name, bytes]) => ({ name, kind: 'files', value: bytes / KIB }))
}
