// The rolling upgrade from the last release. n1 is rolled back after all nodes were upgraded.
import { SPLICE_RANGES_LEVEL } from '@quorate/protocol'
import { testUpgrade } from '../support/rolling-upgrade.ts'

testUpgrade({ version: '0.8.0', commit: '0030a26e', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
