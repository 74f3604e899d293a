// The data directories beside this file hold what 0030a26e wrote into its own, in the same formats.
export * from '../../0030a26e/data/contents.mjs'
