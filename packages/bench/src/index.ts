// Exports for tests. The package's entry points are `main-bench` and the processes that it starts.
export { parseBenchOptions } from './arguments.ts'
export { lineName } from './lines.ts'
export { everyKeyOnce, randomKeys, skewedKeys } from './load/keys.ts'
export { type Measurement, median } from './measurement.ts'
export { summarise } from './profile/summarise.ts'
export { aloneTable, baselineTable, formatNumber } from './report/report.ts'
export { Results, pairedRatio } from './report/results.ts'
export { checkGoal, type Target, targets } from './report/targets.ts'
