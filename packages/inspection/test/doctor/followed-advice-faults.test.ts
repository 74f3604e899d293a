// Follows the advice of `quorate doctor` for the faults that followed-advice.test.ts leaves out.
import { test } from 'vitest'
import { expectHealthy, repair, scenarios } from '../support/doctor-scenarios.ts'

test.each(
  scenarios.filter(({ isEssential }) => isEssential !== true).map((one) => [one.fault, one] as const),
)("if %s, doctor's advice ends in a healthy cluster", async (_, scenario) => {
  await expectHealthy(await repair(scenario))
})
