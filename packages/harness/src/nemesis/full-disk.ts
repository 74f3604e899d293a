// Disks have no room any more, and later have again. A node that ends because of it is started again then.
import { execFile } from 'node:child_process'
import { rmSync, statfsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { promisify } from 'node:util'
import { imageObstacle } from '../lab/disk.ts'
import type { Machine } from '../lab/machine.ts'
import type { Nemesis } from './nemesis.ts'
import { drawVictims } from './victims.ts'
import { waitFor } from './wait-for.ts'

const run = promisify(execFile)
/** Smaller than anything that a store writes at once. */
const PIECE_BYTES = 4_096
/** A node whose write has just failed takes some time to end. */
const ENDING_MS_MAX = 2_000

export const fullDisk: Nemesis = {
  name: 'full-disk',
  about: 'disks have no room any more, and later have again',
  lastsMs: [3_000, 8_000],
  needsImages: true,
  obstacle: ({ machines }) => imageObstacle(machines.map(({ disk }) => disk)),
  strike: async (context) => {
    const victims = drawVictims(context, context.random.next() < 1 / 3)
    if (victims === null) return null
    const isRestarted = context.random.next() < 1 / 3
    const taken = await Promise.all(victims.map(fill))
    if (isRestarted) {
      // Some have ended by now, as one of their writes has failed.
      await Promise.all(victims.map((machine) => machine.kill()))
      for (const machine of victims) machine.start()
    }
    const names = victims.map(({ name }) => name)
    return {
      what: `no space on ${names.join(', ')}${isRestarted ? ', where the node starts again' : ''}`,
      machines: names,
      proof: async () => {
        const ended = victims.filter(({ running }) => !running).map(({ name }) => name)
        const bytes = taken.reduce((sum, one) => sum + one, 0)
        return `${bytes.toLocaleString('en')} bytes were taken until a write failed; ${ended.length === 0 ? 'the nodes went on' : `${ended.join(', ')} ended`}`
      },
      heal: async () => {
        for (const machine of victims) rmSync(fileOf(machine), { force: true })
        await Promise.all(victims.map((machine) => goOn(machine, isRestarted)))
      },
    }
  },
}

/** Starts a node again that has ended, or may be about to end as its start found no space. Others go on by themselves. */
async function goOn(machine: Machine, isStarting: boolean): Promise<void> {
  if (isStarting) await machine.kill()
  const hasEnded = await waitFor(() => (machine.running ? null : true), ENDING_MS_MAX)
  if (hasEnded !== null) machine.start()
}

const fileOf = ({ disk }: Machine): string => path.join(disk.directory, 'filling')

/** Takes all space of a disk. Returns how many bytes that was. */
async function fill(machine: Machine): Promise<number> {
  const file = fileOf(machine)
  const { bavail, bsize } = statfsSync(machine.disk.directory)
  // What the node takes meanwhile makes this fail, after it has taken the rest.
  await run('fallocate', ['--length', String(bavail * bsize), file]).catch(() => {})
  for (let bytes = bavail * bsize; ; bytes += PIECE_BYTES)
    try {
      writeFileSync(file, Buffer.alloc(PIECE_BYTES, 1), { flag: 'a', flush: true })
    } catch (error) {
      if (error instanceof Error && 'code' in error && error.code === 'ENOSPC') return bytes
      throw error
    }
}
