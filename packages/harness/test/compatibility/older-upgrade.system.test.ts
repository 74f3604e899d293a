// The rolling upgrades from the older releases whose nodes work beside today's. n1 is rolled back before the upgrade is finalized. In CI,
// mixed-versions.system.test.ts mixes nodes of 0.5.0 and 0.6.0 with today's and finalizes their cluster, without load.
import { LEVEL_MIN, LONG_KEYS_LEVEL, SPLICE_RANGES_LEVEL } from '@quorate/protocol'
import { testUpgrade } from '../support/rolling-upgrade.ts'

testUpgrade({ version: '0.5.0', commit: 'b404f5d9', level: LEVEL_MIN, steps: 'n1,n2,n1,n1,n3' })
testUpgrade({ version: '0.6.0', commit: 'c4ab187b', level: LONG_KEYS_LEVEL, steps: 'n1,n2,n3,n1,n1' })
testUpgrade({ version: '0.7.0', commit: '81f21308', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
testUpgrade({ version: '0.8.0', commit: '0030a26e', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
testUpgrade({ version: '0.9.0', commit: 'cbdb6d64', level: SPLICE_RANGES_LEVEL, steps: 'n1,n2,n3,n1,n1' })
