import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith, withNode } from '../support/cluster-info.ts'

const web = { name: 'web', rights: ['read'], prefixes: [] } as const

test.each([
  [false, [web], ['the cluster has tokens, but n2 does not require one']],
  [false, [], []],
  [true, [web], []],
  [undefined, [web], []],
])('if a node reports required: %s, and the tokens are %j, doctor says %j', (required, tokens, said) => {
  const nodes = withNode(1, { tokens: { required, knownMs: 0, used: [] } })
  expect(runChecks(infoWith({ nodes, view: { tokens } }))).toMatchObject(
    said.map((what) => ({ check: 'tokens are required', level: 'advice', what })),
  )
})
