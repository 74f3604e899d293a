// The rolling upgrade from the last release. n1 is rolled back after all nodes were upgraded.
import { SPLICE_RANGES_LEVEL } from '@quorate/protocol'
import { testUpgrade } from '../support/rolling-upgrade.ts'

testUpgrade({ version: '0.9.0', commit: 'cbdb6d64', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
