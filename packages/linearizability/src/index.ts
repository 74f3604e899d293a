// A linearizability checker for histories of operations on keys. The package `quorate` exports it as `quorate/checker`
// (docs/guide/checker.md).
export type { BudgetOptions } from './engines/budget.ts'
export type { Engine } from './engines/decide.ts'
export { modelKey } from './harness/key-model.ts'
export { placeMemoryReads } from './harness/memory-reads.ts'
export { NS_PER_MS, type RecordedOperation } from './harness/records.ts'
export type { Fault } from './history/fault.ts'
export { HistoryError } from './history/history-error.ts'
export { History, type Row } from './history/history.ts'
export type { JsonValue } from './history/json-value.ts'
export { LineSplitter, readLines } from './history/read-lines.ts'
export { type HistoryRecord, type Outcome, parseRecord } from './history/record.ts'
export type { Coded, Machine, Model, ValueEffect } from './history/model.ts'
export { modelNamed, models } from './models/models.ts'
export { readHistory } from './read-history.ts'
export { escapeHtml } from './report/escape.ts'
export { formatHtml } from './report/html.ts'
export { type Bar, type DrawnOperation, drawLanes } from './report/lanes.ts'
export { type Block, type Cell, renderPage } from './report/page.ts'
export { laneStyle, palette } from './report/style.ts'
export { type CheckOptions, checkHistory } from './verdict/check.ts'
export type {
  Evidence,
  EvidencePart,
  HistoryVerdict,
  KeyVerdict,
  Verdict,
  WitnessNote,
} from './verdict/verdict.ts'
export { verifyOrder } from './verdict/verify-order.ts'
