// The rolling upgrade from the last release. n1 is rolled back after all nodes were upgraded.
import { VALUE_FILES_LEVEL } from '@quorate/protocol'
import { testUpgrade } from '../support/rolling-upgrade.ts'

testUpgrade({ version: '0.10.0', commit: '8d0eb5393', level: VALUE_FILES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
