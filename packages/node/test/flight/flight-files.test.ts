import { createMemoryDisk, createSeededRandom, VirtualTime } from '@quorate/runtime'
import { expect, it } from 'vitest'
import { FlightFiles } from '../../src/flight/flight-files.ts'

it('the newest recordings are kept when the boot number gains a digit', async () => {
  const time = new VirtualTime()
  const { disk } = createMemoryDisk({ timers: time.timers, random: createSeededRandom(1) })
  disk.makeDirectory('/data')
  const files = new FlightFiles(disk, '/data', () => false)
  const names = Array.from({ length: 20 }, (_, at) => `${999_982 + at}-000001-group-1.flight`)
  for (const name of names) await time.until(files.write(name, new Uint8Array(1)))
  expect(new Set(disk.list('/data/flight'))).toEqual(new Set(names.slice(-16)))
})
