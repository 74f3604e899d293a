// The rolling upgrade from the last release. n1 is rolled back after all nodes were upgraded.
import { SPLICE_RANGES_LEVEL } from '@quorate/protocol'
import { testUpgrade } from '../support/rolling-upgrade.ts'

testUpgrade({ version: '0.7.0', commit: '81f21308', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
