// Decides how many cases a property draws, and from which seed.

/** Shortens a long property in `npm run test:slow`. The nightly tier, the mutants and a file that runs alone draw all cases. */
export const runsOf = (all: number): number =>
  process.env['TEST_TIER'] === 'slow' ? Math.ceil(all / 4) : all

/** Returns PROPERTY_SEED if it is set. The nightly tier sets it, so that a property does not draw the same cases for ever. */
export const propertySeed = (defaultSeed: number): number =>
  Number(process.env['PROPERTY_SEED'] ?? defaultSeed)
