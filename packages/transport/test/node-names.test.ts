// A certificate tells for which nodes it speaks.
import { expect, it } from 'vitest'
import { nodeNamesIn } from '../src/tls/node-names.ts'

it.each([
  ['DNS:localhost, URI:quorate:node:n1, IP Address:127.0.0.1', ['n1']],
  ['URI:quorate:node:n1, URI:quorate:node:*', ['n1', '*']],
  ['URI:quorate:node:n%201', ['n 1']],
  ['URI:quorate:node:%', []],
  ['URI:quorate:node:, URI:https://example.org/quorate:node:n1', []],
  ['DNS:"a, URI:quorate:node:n1"', []],
  [undefined, []],
])('the subjectAltName %s yields the node names %j', (subjectAltName, names) => {
  expect(nodeNamesIn({ subjectAltName })).toEqual(names)
})
