// Numbers that `JSON.parse` would round are compared exactly, or refused with their line.
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import path from 'node:path'
import * as fc from 'fast-check'
import { afterAll, expect, test } from 'vitest'
import { runCheck } from '../src/command/run-check.ts'
import { checkHistory, History, type Model, modelNamed, parseRecord } from '../src/index.ts'

const directory = mkdtempSync(path.join(tmpdir(), 'quorate-numbers-'))
afterAll(() => rmSync(directory, { recursive: true }))

const [OLD, NEW] = ['1876543210987654145', '1876543210987654146']

/** Returns the lines of operations that follow each other. */
const linesOf = (operations: readonly string[]): string[] =>
  operations.map(
    (members, at) => `{"process":1,"type":"ok","key":"k","call":${2 * at},"return":${2 * at + 1},${members}}`,
  )

function run(lines: readonly string[], model = 'register'): { code: number; output: string } {
  const file = path.join(directory, 'history.jsonl')
  writeFileSync(file, lines.join('\n'))
  let output = ''
  const print = (text: string): void => void (output += text)
  return { code: runCheck([file, '--model', model], { out: print, error: print }), output }
}

function areEqual(written: string, read: string): boolean {
  const history = new History(modelNamed('register') as Model)
  const lines = linesOf([`"f":"set","value":${written}`, `"f":"get","result":${read}`])
  for (const [at, text] of lines.entries()) history.append(parseRecord(text, at + 1), at + 1)
  return checkHistory(history).verdict === 'ok'
}

test.each([
  [OLD, NEW],
  ['9007199254740992', '9007199254740993'],
  [`-${OLD}`, `-${NEW}`],
  ['1876543210987654100', '1876543210987654144'],
  ['0.1', '0.10000000000000000001'],
  ['1e400', '2e400'],
  ['0', '1e-400'],
  [OLD, `"${OLD}"`],
  [OLD, `{"decimal":"${OLD}"}`],
  [`{"a\\"":["\\\\",${OLD}]}`, `{"a\\"":["\\\\",${NEW}]}`],
])('the values %s and %s differ', (one, other) => {
  expect([areEqual(one, other), areEqual(one, one), areEqual(other, other)]).toEqual([false, true, true])
})

test('a fraction equals the same double as C prints it', async () => {
  expect(areEqual('0.1', '0.10000000000000001')).toBe(true)
  const fraction = fc.double({ noNaN: true, noDefaultInfinity: true }).filter((one) => !Number.isInteger(one))
  await fc.assert(fc.property(fraction, (one) => areEqual(String(one), one.toPrecision(17))))
})

test('two integers or long decimals are equal exactly if their values are, however they are spelled', async () => {
  const spell = (digits: bigint, exponent: number, zeros: number): string =>
    zeros === 0 ? `${digits}e${exponent}` : `${digits * 10n ** BigInt(zeros)}.0E${exponent - zeros}`
  await fc.assert(
    fc.property(
      fc.bigInt({ min: -(10n ** 30n), max: 10n ** 30n }),
      fc.constantFrom(0n, 1n),
      fc.oneof(fc.integer({ min: -60, max: 30 }), fc.integer({ min: -400, max: 400 })),
      fc.nat(5),
      (digits, step, exponent, zeros) => {
        fc.pre(exponent >= 0 || step === 0n || !/^-?\d{16,18}$/.test(String(digits)))
        return areEqual(spell(digits, exponent, 0), spell(digits + step, exponent, zeros)) === (step === 0n)
      },
    ),
  )
})

test.each([
  ['register', [`"f":"set","value":${OLD}`, `"f":"set","value": ${NEW}`, '"f":"get","result":#']],
  ['register', [`"f":"set","\\u0076alue":${NEW}`, '"f":"get","result":#']],
  ['cas-register', [`"f":"set","value":${NEW}`, '"f":"cas","value":[#,1],"result":true']],
  ['append-list', [`"f":"append","value":${NEW}`, '"f":"get","result":[#]']],
  ['set', [`"f":"add","value":${NEW}`, '"f":"contains","value":#,"result":true']],
  ['ttl-key', [`"f":"set","clock":1,"value":${NEW}`, '"f":"get","clock":2,"result":#']],
])('the model %s tells two 64-bit values apart, and the report shows all digits', (model, operations) => {
  const reading = (value: string) => run(linesOf(operations.map((one) => one.replace('#', value))), model)
  expect([reading(NEW).code, reading(OLD).code]).toEqual([0, 1])
  expect(reading(OLD).output).toMatch(new RegExp(`[ []${OLD}`))
})

test('a history of the harness tells two 64-bit values apart', () => {
  const common = '"process":1,"type":"ok","key":"k"'
  const reading = (value: string) =>
    run([
      `{${common},"f":"set","argument":${OLD},"applied":true,"callMs":1,"returnMs":2}`,
      `{${common},"f":"set","argument":${NEW},"applied":true,"callMs":3,"returnMs":4}`,
      `{${common},"f":"get","seen":{"value":${value}},"applied":false,"callMs":5,"returnMs":6}`,
    ]).code
  expect([reading(NEW), reading(OLD)]).toEqual([0, 1])
})

test('long numbers are accepted in other members, and as fractional times', () => {
  const members = `"timestamp":${OLD},"call":1700000000.123456789,"return":1700000001.123456789`
  expect(run(linesOf([`"f":"set","value":${NEW},${members}`])).code).toBe(0)
})

test.each([
  ['process', 'register', `"f":"set","value":1,"process":${OLD}`],
  ['key', 'register', `"f":"set","value":1,"key":${OLD}`],
  ['return', 'register', `"f":"set","value":1,"return":${OLD}`],
  ['version', 'register', `"f":"set","value":1,"epoch":1,"version":${OLD}`],
  ['value', 'counter', `"f":"incr","value":${OLD}`],
  ['result', 'counter', '"f":"get","result":1.00000000000000000001'],
  ['result', 'fenced-lock', `"f":"acquire","result":${OLD}`],
])('a long number as the %s of a %s is refused with its line', (field, model, members) => {
  expect(run(linesOf([members]), model)).toEqual({
    code: 2,
    output: expect.stringContaining(`line 1, field "${field}"`),
  })
})

test('a counter stays exact while the sum of its steps is beyond 2^53', () => {
  const steps = [Number.MAX_SAFE_INTEGER, 2, -Number.MAX_SAFE_INTEGER].map((by) => `"f":"incr","value":${by}`)
  const reading = (value: number) => run(linesOf([...steps, `"f":"get","result":${value}`]), 'counter').code
  expect([reading(2), reading(1)]).toEqual([0, 1])
})
