// Writes what `../../8d0eb5393/data/write.mjs` writes, with the same arguments.
await import('../../8d0eb5393/data/write.mjs')
