// Each row is written and read with a token that has only the row's prefix.
import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, vi } from 'vitest'
import { dataDirectoryOf } from '../../../src/real/store/quorate-serve.ts'
import { type App, TIMEOUT_MS } from '../app.ts'
import type { Column } from '../column.ts'
import type { AppOf, Row } from '../row.ts'

export const token: Column = {
  name: 'token with a prefix',
  outcome: 'kept',
  run: async (scenario) => {
    const cluster = await scenario.install({ flags: { tokens: true } })
    const node = cluster.machine('n1')
    node.start()
    const file = path.join(dataDirectoryOf(node), 'admin-token')
    const secret = await vi.waitFor(() => readFileSync(file, 'utf8').trim(), TIMEOUT_MS)
    const { admin } = (await scenario.connect(cluster, secret)).cache
    const apps = new Map<Row, App>()
    for (const [index, row] of scenario.rows.entries()) {
      const own = await admin.createToken(`row-${index}`, {
        rights: ['read', 'write'],
        prefixes: [row.prefix],
      })
      const app = await scenario.connect(cluster, own)
      await expect(app.cache.get('in no row')).rejects.toMatchObject({ code: 'NOT_ALLOWED' })
      apps.set(row, app)
    }
    const appOf: AppOf = (row) => apps.get(row) ?? expect.unreachable(`${row.name} has no token`)
    await scenario.write(appOf)
    return appOf
  },
}
