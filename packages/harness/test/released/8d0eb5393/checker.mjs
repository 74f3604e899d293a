// What the checker has gained since cbdb6d64: it compares integers beyond 2^53 exactly.
import assert from 'node:assert/strict'
import { checkHistory, History, modelNamed, parseRecord } from 'quorate/checker'

function verdictOf(written, read) {
  const history = new History(modelNamed('register'))
  const lines = [
    `{"process":1,"type":"ok","f":"set","key":"k","value":${written},"call":10,"return":20}`,
    `{"process":2,"type":"ok","f":"get","key":"k","result":${read},"call":30,"return":40}`,
  ]
  for (const [at, text] of lines.entries()) history.append(parseRecord(text, at + 1), at + 1)
  return checkHistory(history).verdict
}

assert.equal(verdictOf('9007199254740993', '9007199254740993'), 'ok')
assert.equal(verdictOf('9007199254740993', '9007199254740992'), 'illegal')
