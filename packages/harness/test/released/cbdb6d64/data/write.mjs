// Writes what `../../0030a26e/data/write.mjs` writes, with the same arguments.
await import('../../0030a26e/data/write.mjs')
