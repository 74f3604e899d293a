// Makes the archives beside it. The script of 81f21308 does the work, and says how to call it.
import { makeAs } from '../../support/make-as.mjs'

await makeAs('81f21308', import.meta.dirname)
