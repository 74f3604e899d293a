// Conformance test suites for this package's interfaces. Only tests import this file.
export { stateStoreConformance } from './state/conformance/suite.ts'
export type { CreateStateStoreWorld, StateStoreWorld } from './state/conformance/world.ts'
