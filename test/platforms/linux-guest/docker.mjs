import { testCgroups } from './cgroups.mjs'
import { testFaults } from './faults.mjs'

testFaults()
testCgroups(['crun'])
