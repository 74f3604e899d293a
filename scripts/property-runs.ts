// Shortens the long properties in `npm run test:slow`. The nightly tier, the mutants and a file that runs alone draw all cases.

/** Returns how many of so many cases a property draws. */
export const runsOf = (all: number): number =>
  process.env['TEST_TIER'] === 'slow' ? Math.ceil(all / 4) : all
