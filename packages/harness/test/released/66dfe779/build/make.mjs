// Makes the archive beside it from a checkout of the release that `npm run setup` has built: `node make.mjs CHECKOUT`. The script of
// 02fa112 fits this release too. It writes beside itself, so a copy of it runs here.
import { cpSync, rmSync } from 'node:fs'

const copy = new URL('make-copy.mjs', import.meta.url)
cpSync(new URL('../../02fa112/build/make.mjs', import.meta.url), copy)
try {
  await import(copy.href)
} finally {
  rmSync(copy)
}
