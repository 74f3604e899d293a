// Machines lose power: what was not synced is gone. One, a minority or all at once, also right after a crash.
import type { Random } from '@quorate/runtime'
import { existsSync, writeFileSync } from 'node:fs'
import path from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { imageObstacle } from '../lab/disk.ts'
import type { Machine } from '../lab/machine.ts'
import { killAll } from './kill-all.ts'
import type { Nemesis } from './nemesis.ts'
import { drawVictims } from './victims.ts'

const RECOVERING_MS_MAX = 1_500
const CANARY_BYTES = 65_536

/** Every second time all lose power, from the first on: a majority that keeps its data hides what the others lost. */
let isAllNext = true

export const powerLoss: Nemesis = {
  name: 'power-loss',
  about: 'machines lose power, also all at once, and what was not synced',
  lastsMs: [0, 3_000],
  needsImages: true,
  obstacle: ({ machines }) => imageObstacle(machines.map(({ disk }) => disk)),
  prepare: () => {
    isAllNext = true
  },
  strike: async (context) => {
    const victims = drawVictims(context, isAllNext)
    if (victims === null) return null
    isAllNext = victims.length < context.lab.machines.length
    const isAfterCrash = context.random.next() < 1 / 3
    await killAll(victims)
    if (isAfterCrash) await recoverALittle(victims, context.random)
    const canaries = victims.map(({ disk }) => path.join(disk.directory, 'canary'))
    for (const canary of canaries) writeFileSync(canary, Buffer.alloc(CANARY_BYTES, 1))
    await Promise.all(victims.map(async ({ disk }) => disk.losePower?.()))
    const names = victims.map(({ name }) => name)
    return {
      what: `power loss of ${names.join(', ')}${isAfterCrash ? ', right after a crash' : ''}`,
      machines: names,
      proof: async () =>
        canaries.some((canary) => existsSync(canary))
          ? null
          : `${(canaries.length * CANARY_BYTES).toLocaleString('en')} bytes without a sync are gone`,
      heal: async () => {
        for (const machine of victims) machine.start()
      },
    }
  },
}

/** Lets the nodes read data that is in the page cache only. They must sync it again before they rely on it. */
async function recoverALittle(machines: readonly Machine[], random: Random): Promise<void> {
  for (const machine of machines) machine.start()
  await sleep(random.next() * RECOVERING_MS_MAX)
  await killAll(machines)
}
