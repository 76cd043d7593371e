/** The OCI runtime's port as most users run it: crun, without root. engines.test.ts has the other engines and users. */
import { testRuntimeCases } from './runtime-driver.js'

testRuntimeCases('crun', ['subuids'])
