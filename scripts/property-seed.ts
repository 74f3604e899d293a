// Properties draw the same cases in every run, so a change that breaks one fails at once and not in somebody else's run. PROPERTY_SEED=7
// draws others. PROPERTY_SHRINK=no leaves a counterexample as it was drawn.
import * as fc from 'fast-check'
import { propertySeed } from './property-runs.ts'

const SEED = 20_261_220

fc.configureGlobal({
  ...fc.readConfigureGlobal(),
  seed: propertySeed(SEED),
  endOnFailure: process.env['PROPERTY_SHRINK'] === 'no',
})
