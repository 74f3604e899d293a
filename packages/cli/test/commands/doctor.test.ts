import { expect, test } from 'vitest'
import { infoWith, names, reports, soundView } from '../../../inspection/test/support/cluster-info.ts'
import { nodeView } from '../../../inspection/test/support/fake-admin.ts'
import { openTerminal } from '../support/fake-cache.ts'

test('doctor gives each case of its advice for a silent node a line', async () => {
  const terminal = openTerminal()
  terminal.cache.reports = reports
  terminal.cache.map = infoWith().map
  const nodes = names.map((name) => nodeView(name, { replicas: 3, state: name === 'n3' ? 'silent' : 'up' }))
  terminal.cache.admin.current = { ...soundView, nodes }
  expect((await terminal.type('doctor')).out).toMatch(
    /^ {4}start n3 .*\n {4}if its disk is lost, .*\n {4}if it is gone for good, .*run:\n {8}quorate node drain n3 /m,
  )
})
