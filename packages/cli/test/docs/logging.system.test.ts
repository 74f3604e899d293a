// Runs the serializer of docs/guide/observing.md, "Logging the key", as printed.
import { execFileSync } from 'node:child_process'
import { expect, test } from 'vitest'
import { blocksOf } from '../support/doc-blocks.ts'

test("pino logs an error's key only if the serializer lists its prefix", () => {
  const recipe = blocksOf('docs/guide/observing.md').find(({ text }) => text.includes('pino'))?.text
  const program = `${recipe}
    const { connect } = await import('@quorate/client')
    const cache = await connect('127.0.0.1:1', { lazy: true })
    await cache.close()
    for (const key of ['product:1', 'session:secret']) await cache.get(key).catch((error) => log.error(error))`
  const options = { cwd: import.meta.dirname, encoding: 'utf8' } as const
  const printed = execFileSync(process.execPath, ['--input-type=module', '-e', program], options)
  const errors = printed
    .trimEnd()
    .split('\n')
    .map((line) => JSON.parse(line).err)
  expect(errors).toMatchObject([{ operation: 'get', key: 'product:1' }, { operation: 'get' }])
  expect(printed).not.toContain('secret')
})
