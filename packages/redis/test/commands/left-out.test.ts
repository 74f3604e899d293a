// The features of Redis that the port refuses by name.
import { describe, expect, it } from 'vitest'
import { modelClient } from '../support/model-client.ts'
import { ModelStore } from '../support/model-store.ts'

const { send } = modelClient(new ModelStore())

describe.each([
  ['geoadd', 'geospatial indexes'],
  ['fcall', 'functions'],
  ['module', 'modules'],
  ['JSON.SET', 'modules'],
  ['FT._LIST', 'modules'],
  ['bf.add', 'modules'],
  ['TS.ADD', 'modules'],
])('%s', (name, feature) => {
  // Libraries look for the beginning of this error.
  const refusal = new RegExp(
    `^-ERR unknown command '${name}': Quorate does not support ${feature}; .* instead`,
  )

  it('the command is unknown, and its error names the feature and an alternative', async () => {
    expect(await send(name, 'a')).toMatch(refusal)
    expect(await send('eval', `return redis.pcall('${name}', 'a')`, '0')).toMatch(refusal)
  })

  it('the command aborts its transaction', async () => {
    await send('multi')
    expect(await send(name, 'a')).toMatch(refusal)
    expect(await send('exec')).toMatch(/^-EXECABORT/)
  })

  it('COMMAND does not list the command', async () => {
    expect(await send('command', 'list')).not.toContain(name)
    expect(await send('command', 'info', name)).toEqual([null])
  })
})

it('FUNCTION FLUSH and LIST succeed, because libraries send them when they connect', async () => {
  expect([await send('function', 'flush'), await send('function', 'list')]).toEqual(['OK', []])
})

it('FUNCTION LOAD fails with an error that names EVAL', async () => {
  expect(await send('function', 'load', 'x')).toMatch(/^-ERR Quorate does not support functions; .*EVAL/)
})
