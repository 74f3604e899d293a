// What a program relies on in an answer: members of these kinds. Others may come.
import assert from 'node:assert/strict'

/**
 * A kind is `string`, `number`, `boolean`, `null`, `object`, several of them as `number|null`, with `?` at its end where the member
 * may be missing; `[kind]` a list that is not empty, `{ name: kind }` an object. Anything else is the value itself.
 */
export function expectShape(value, shape, where = 'the answer') {
  if (Array.isArray(shape)) {
    assert.ok(Array.isArray(value) && value.length > 0, `${where} is a list with something in it`)
    for (const [index, item] of value.entries()) expectShape(item, shape[0], `${where}[${index}]`)
    return
  }
  if (typeof shape === 'object' && shape !== null) {
    assert.equal(kindOf(value), 'object', where)
    for (const [name, kind] of Object.entries(shape)) expectShape(value[name], kind, `${where}.${name}`)
    return
  }
  const kinds =
    typeof shape === 'string' ? /^(?<kinds>[a-z|]+)(?<optional>\??)$/.exec(shape)?.groups : undefined
  if (kinds === undefined || !kinds.kinds.split('|').every((kind) => known.has(kind)))
    return assert.deepEqual(value, shape, where)
  if (value === undefined && kinds.optional === '?') return
  assert.ok(kinds.kinds.split('|').includes(kindOf(value)), `${where} is ${shape}, not ${kindOf(value)}`)
}

const known = new Set(['string', 'number', 'boolean', 'null', 'object'])

function kindOf(value) {
  return value === null ? 'null' : typeof value
}
