// Folders of a package import each other in one direction, types included, so that a reader finds a ground floor to begin at.
import path from 'node:path'
import { expect, test } from 'vitest'
import { importsOf } from './imports-of.ts'

const ordered = ['cluster', 'protocol', 'raft', 'redis', 'runtime', 'state-machine', 'storage', 'transport']

/** Returns the folder of `src` that a file is in, or the file itself if it lies loose. */
const placeOf = (file: string): string => file.split('/', 1)[0] ?? file

test.each(ordered)('the folders and top-level files of %s have no import cycle', (name) => {
  const imported = new Map<string, Set<string>>()
  for (const { file, from } of importsOf(name, 'src')) {
    const place = placeOf(file.replaceAll(path.sep, '/'))
    const places = imported.get(place) ?? new Set()
    imported.set(place, places)
    const to = placeOf(path.posix.join(path.posix.dirname(file), from))
    if (from.startsWith('.') && to !== place) places.add(to)
  }
  expect(imported.size).toBeGreaterThan(1)
  // Removes the places that import nothing that is left, floor by floor. A circle stays.
  for (let before = -1; before !== imported.size;) {
    before = imported.size
    for (const [place, places] of imported)
      if ([...places].every((to) => !imported.has(to))) imported.delete(place)
  }
  expect([...imported.keys()]).toEqual([])
})
