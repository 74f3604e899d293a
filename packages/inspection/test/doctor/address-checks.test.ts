import { expect, test } from 'vitest'
import { runChecks } from '../../src/doctor/examine.ts'
import { infoWith, withNode } from '../support/cluster-info.ts'

type Member = readonly [name: string, clientAddress: string, heardMsAgo: number | null]

/** Returns the findings if only n1 answers and lists these members, and the cluster plan cannot be read. */
function findingsOf(...members: readonly Member[]) {
  const listed = members.map(([name, clientAddress, heardMsAgo]) => ({
    name,
    dirId: name,
    clientAddress,
    peerAddress: `${name}:7500`,
    heardMsAgo,
  }))
  return runChecks(infoWith({ nodes: withNode(0, { nodes: listed }).slice(0, 1), view: 'no leader' }))
}

test('doctor reports running nodes with one client address, before the findings that follow from it', () => {
  const [first] = findingsOf(
    ['n1', 'balancer:7400', null],
    ['n2', 'n2:7400', 5],
    ['n3', 'balancer:7400', 599],
  )
  expect(first).toMatchObject({
    check: 'addresses are distinct',
    level: 'wrong',
    what: 'n1, n3 advertise the same client address, balancer:7400',
  })
})

test.each([600, null])(
  'doctor accepts a node at the address of a member last heard %s ms ago',
  (heardMsAgo) => {
    const findings = findingsOf(['n1', 'n1:7400', null], ['n3', 'n3:7400', heardMsAgo], ['n4', 'n3:7400', 5])
    expect(findings.map(({ check }) => check)).not.toContain('addresses are distinct')
  },
)
