// The advice of `quorate doctor`, followed to the letter, ends in a healthy cluster with all its data.
import { expect, test } from 'vitest'
import { checks } from '../../src/doctor/examine.ts'
import { expectHealthy, formed, repair, scenarios, withoutScenario } from '../support/doctor-scenarios.ts'

test.each(scenarios.filter(({ isEssential }) => isEssential).map((one) => [one.fault, one] as const))(
  "if %s, doctor's advice ends in a healthy cluster",
  async (_, scenario) => {
    await expectHealthy(await repair(scenario))
  },
)

test("a node with less than twice its reserve gets no replica, the plan says why, and doctor's advice ends that", async () => {
  const operator = await formed({ nodes: 4 })
  const machine = operator.cluster.machine('n4')
  const reserveBytes = machine.status()?.disk?.reserveBytes ?? Number.NaN
  await operator.succeed('quorate node drain n4 --wait')
  expect(await operator.succeed('quorate nodes')).toMatch(/^n4 .* drained$/m)
  machine.disk.capacityBytes = machine.disk.usedBytes + Math.floor(1.9 * reserveBytes)
  await operator.cluster.run(11_000)
  expect(await operator.succeed('quorate node undrain n4')).toContain('moves to n4 are skipped')
  expect(await operator.succeed('quorate node undrain n4 --dry-run')).toMatch(
    /nothing will move\nn4 is skipped: its disk has .* free, and needs .* more/,
  )
  await operator.followAdvice('nothing waits')
  expect(await operator.succeed('quorate rebalance status --watch')).toMatch(/^n4 +up +1 /m)
})

test('every check has either a scenario or a reason why it has none', () => {
  const followed = new Set(scenarios.map(({ check }) => check))
  expect([...followed, ...Object.keys(withoutScenario)].toSorted()).toEqual(Object.keys(checks).toSorted())
})

test("at every moment of the runbook's repair of a lost disk, doctor says only that the repair is under way", async () => {
  const operator = await formed({ shards: 4 })
  const { cluster } = operator
  const machine = operator.kill('n3')
  machine.wipe()
  await cluster.run(3_000)
  operator.start('n3')
  await cluster.until('n3 has joined', () => machine.status()?.state === 'serving')
  await cluster.run(500)
  // A slow disk makes the copies last for several looks.
  machine.disk.syncLatencyMs = [40, 40]
  for (let look = 0; look < 100 && (await operator.findings()).length > 0; look += 1) await cluster.run(200)
  for (const { node, means, do: advice } of operator.seen)
    expect([node, means, advice], operator.transcript).toEqual([
      'n3',
      expect.stringMatching(/^the repair is under way/),
      expect.stringMatching(/^wait/),
    ])
  expect(operator.transcript).toContain('copying begins about ten seconds after')
  expect(operator.transcript).toContain('left to rebuild')
  await expectHealthy(operator)
})
