// The data directories beside this file hold what 81f21308 wrote into its own. Those of n1 have format 10, and the others format 9.
export * from '../../81f21308/data/contents.mjs'
