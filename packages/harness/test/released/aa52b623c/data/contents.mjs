// The data directories beside this file hold what 8d0eb5393 wrote into its own, in the same formats.
export * from '../../8d0eb5393/data/contents.mjs'
