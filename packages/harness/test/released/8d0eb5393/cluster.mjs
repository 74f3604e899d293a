// The programs of this release use the same cluster as those of 66dfe779.
await import('../66dfe779/cluster.mjs')
