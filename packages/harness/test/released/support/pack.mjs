// Packs what `make.mjs` of a release has made into a `.tar.br`: the same files give the same bytes.
import { execFileSync } from 'node:child_process'
import { writeFileSync } from 'node:fs'
import { brotliCompressSync, constants } from 'node:zlib'

const alike = [
  '--sort=name',
  '--owner=0',
  '--group=0',
  '--numeric-owner',
  '--mtime=2026-01-01',
  '--mode=u=rwX,go=rX',
]

/** `parts` are names in the directory. Holes in files cost nothing. */
export function pack(directory, parts, file) {
  const tar = execFileSync('tar', ['-c', '--sparse', ...alike, '-C', directory, ...parts], {
    maxBuffer: 2 ** 30,
  })
  const params = { [constants.BROTLI_PARAM_QUALITY]: 11, [constants.BROTLI_PARAM_LGWIN]: 24 }
  writeFileSync(file, brotliCompressSync(tar, { params }))
}
