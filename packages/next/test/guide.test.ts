import { readFileSync } from 'node:fs'
import path from 'node:path'
import { expect, test } from 'vitest'

const read = (file: string): string =>
  readFileSync(path.join(import.meta.dirname, '../../../docs', file), 'utf8')

test.each(['cache-handler.mjs', 'next.config.mjs'])("the Next.js guide contains the example's %s", (name) => {
  expect(read('guide/next.md')).toContain(read(`examples/next/${name}`))
})
