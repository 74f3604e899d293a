// Makes the backup and the export beside it. The script of 8d0eb5393 does the work, and says how to call it.
import { makeAs } from '../../support/make-as.mjs'

await makeAs('8d0eb5393', import.meta.dirname)
