/**
 * What runs: `0.2.0-dev+02fa112`, with the commit that it was built from. `scripts/stamp.mjs` adds that to the package, so tests on the
 * sources see none.
 */
export const buildVersion = '0.4.0-dev'
