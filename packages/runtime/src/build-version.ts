/**
 * The version of this build, with the commit that it was built from, such as `0.13.0-dev+1a2b3c4`. `scripts/stamp.mjs` appends the commit in
 * the built package, so tests that run on the sources see only the version.
 */
export const buildVersion = '0.13.0-dev'
