// Reads a history from a file, in the checker's own format or in the format of the harness.
import { modelKey } from './harness/key-model.ts'
import { placeMemoryReads } from './harness/memory-reads.ts'
import { isHarnessLine, type Operation, parseOperation } from './harness/operation.ts'
import { HistoryError } from './history/history-error.ts'
import { History } from './history/history.ts'
import type { Model } from './history/model.ts'
import { readLines } from './history/read-lines.ts'
import { parseObject, parseRecord } from './history/record.ts'
import { models } from './models/models.ts'
import { casRegister } from './models/register.ts'

/** Names a history of the harness in reports. Each of its keys has a model of its own. */
export const harnessModel: Model = { ...casRegister, name: 'harness history' }

interface Reader {
  add(text: string, line: number): void
  end(): History
}

/**
 * Reads a history, whose first line decides the format. `model` is ignored for a history of the harness, and required for any other.
 * Throws `HistoryError` at an invalid line, or a file system error.
 */
export function readHistory(path: string, model?: Model): History {
  let reader: Reader | undefined
  readLines(path, (text, line) => {
    reader ??= isHarnessLine(parseObject(text, line)) ? harnessReader() : recordReader(model, line)
    reader.add(text, line)
  })
  return reader?.end() ?? new History(model ?? harnessModel)
}

function recordReader(model: Model | undefined, firstLine: number): Reader {
  if (model === undefined) {
    const names = models.map(({ name }) => name).join(', ')
    throw new HistoryError(firstLine, null, `--model is missing; this format needs one of ${names}`)
  }
  const history = new History(model)
  return { add: (text, line) => history.append(parseRecord(text, line), line), end: () => history }
}

/** Keeps all operations until the end, because the model of a key depends on each of them. */
function harnessReader(): Reader {
  const history = new History(harnessModel)
  const keys = new Map<string, (Operation & { readonly line: number })[]>()
  return {
    add: (text, line) => {
      const operation = Object.assign(parseOperation(parseObject(text, line), line), { line })
      if (operation.type === 'ok' && operation.how === 'stale') history.staleReads += 1
      const others = keys.get(operation.key)
      if (others === undefined) keys.set(operation.key, [operation])
      else others.push(operation)
    },
    end: () => {
      for (const operations of keys.values()) {
        const { model, recorded } = modelKey(placeMemoryReads(operations))
        for (const { record, operation } of recorded) history.append(record, operation.line, model)
      }
      return history
    },
  }
}
