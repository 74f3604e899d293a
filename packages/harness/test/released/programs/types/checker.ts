// The types of the checker. The file is compiled, and never run.
import {
  checkHistory,
  type CheckOptions,
  type HistoryRecord,
  type HistoryVerdict,
  type KeyVerdict,
  type Model,
  modelNamed,
  readHistory,
  type Verdict,
} from 'quorate/checker'

export function judge(file: string): Verdict {
  const model: Model | undefined = modelNamed('register')
  if (model === undefined) throw new Error('no such model')
  const options: CheckOptions = { witness: false }
  const verdict: HistoryVerdict = checkHistory(readHistory(file, model), options)
  const wrong: KeyVerdict | undefined = verdict.keys.find((key) => key.verdict === 'illegal')
  if (wrong?.verdict === 'illegal') console.log(wrong.evidence.suspects.length)
  return verdict.verdict
}

export const durationOf = (record: HistoryRecord): number => (record.return ?? record.call) - record.call
