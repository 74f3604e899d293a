// The data goes through a file into a new cluster with other shards: whole, or through a filter that names the prefix of every row.
import { expect } from 'vitest'
import type { Column } from '../column.ts'

type Commands = readonly [save: string, load: string, file: string]

const backup: Commands = ['backup', 'restore', 'quorate.bak']
const exported: Commands = ['export', 'import', 'entries.jsonl']

function copy([save, load, name]: Commands, filter?: '--prefix' | '--except'): Column {
  return {
    name: filter === undefined ? load : `${load} ${filter}`,
    outcome: filter === '--except' ? 'lost' : 'kept',
    run: async (scenario) => {
      const [source, target] = await Promise.all([scenario.start(), scenario.start({ shards: 3 })])
      await scenario.write(() => source)
      await source.cache.set('in no row', 1)
      const flags = filter === undefined ? [] : scenario.rows.flatMap(({ prefix }) => [filter, prefix])
      // Both commands must let a row through for `--prefix`. For `--except`, the first one would leave the second one nothing to do.
      const saved = source.quorate(save, scenario.file(name), ...(filter === '--prefix' ? flags : []))
      // An export that lacks collections fails, but its file holds all other entries.
      if (save === 'export' && scenario.rows.some((row) => row.name.endsWith(', collections')))
        await expect(saved).rejects.toMatchObject({
          code: 1,
          stderr: expect.stringContaining('Redis collection'),
        })
      else await saved
      await target.quorate(load, scenario.file(name), ...flags)
      expect(await target.cache.get('in no row')).toBe(filter === '--prefix' ? undefined : 1)
      return () => target
    },
  }
}

export const restore: Column = copy(backup)

export const imported: Column = copy(exported)

export const filteredCopies: readonly Column[] = [
  copy(backup, '--prefix'),
  copy(backup, '--except'),
  copy(exported, '--prefix'),
]
